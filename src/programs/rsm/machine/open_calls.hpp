#pragma once

// OpenCalls keeps the calls that a node has taken, until their result is known, and then queues their callbacks. It
// decides which of them end as refused and which as unknown.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "programs/rsm/machine/call_queue.hpp"
#include "programs/rsm/machine/user_task.hpp"
#include "programs/rsm/machine/write_window.hpp"
#include "replicated_log/node/node.hpp"
#include "support/base/ring.hpp"

namespace quorate::rsm {

class OpenCalls {
 public:
  // `obstacle` returns why calls are making no progress. That text becomes the error of calls that time out.
  OpenCalls(node::Node& node, std::function<std::string()> obstacle)
      : node_(node), obstacle_(std::move(obstacle)), window_(node.core().config().timing.election_us) {}

  // Passes the call to the node, or refuses it. Returns false, and leaves the call unchanged, if it has to wait.
  bool take(Call& call, MonoTime now);
  // Ends a call that the node has not taken. A read can only fail in this way.
  void end_untaken(Call&& call, Result<std::string> result);
  // Back-pressure: no call is taken or expired while CallQueue::calls_max callbacks are waiting to run.
  [[nodiscard]] bool has_room() const { return ended_writes_.size() + ended_reads_.size() < CallQueue::calls_max; }
  // Asks for one read barrier for all reads that need one, and ends the calls whose deadline has passed.
  void tick(MonoTime now);
  // Takes the read barriers that have passed or failed. While the state machine `is_behind` the node, none passes.
  void on_output(const node::Output& output, bool is_behind, MonoTime now);

  // Completes this member's command with this number, which has been applied.
  void answer(std::uint64_t number, Result<std::string> reply);
  // Records that this command has started a membership change. Its caller now waits for end_change().
  void begin_change(std::uint64_t number);
  void end_change(Result<std::string> outcome);
  // Call this after a snapshot has replaced the state. The open writes that it covers end as unknown.
  void on_installed();
  // Ends all calls, because the node stops.
  void abandon(const std::string& reason);

  [[nodiscard]] WriteWindow& window() { return window_; }
  [[nodiscard]] bool has_writes() const { return !writes_.empty() || !ended_writes_.empty(); }
  [[nodiscard]] bool has_callbacks() const { return !ended_writes_.empty() || !ended_reads_.empty(); }
  // Removes the callback of one completed call. It requires has_callbacks().
  UserTask::Work take_callback();
  // Lets the blocking writes return that have ended and follow no callback. No callback of a write may be running.
  void wake_writers();
  [[nodiscard]] bool empty() const { return writes_.empty() && reads_.empty() && !change_; }

 private:
  struct Write {
    std::uint64_t number = 0;   // Its sequence number among this member's writes.
    std::size_t in_flight = 0;  // How many writes were in flight when it was sent, including itself.
    MonoTime deadline{};
    Callback<std::string> done;  // Empty once the deadline has passed.
    bool is_blocking = false;
  };
  struct Read {
    std::uint64_t barrier = 0;  // 0 until a read barrier has been requested.
    MonoTime deadline{};
    Callback<const StateMachine*> done;
  };

  std::optional<Write> take_write(std::uint64_t number);
  void end(Write& write, Result<std::string> reply);
  void expire(MonoTime now);
  template <class Predicate>
  void end_reads(const std::optional<Error>& why, Predicate has_ended);

  node::Node& node_;
  std::function<std::string()> obstacle_;
  WriteWindow window_;
  Ring<Write> writes_;           // Sorted by number.
  std::optional<Write> change_;  // The caller of the pending change of members.
  std::vector<Read> reads_;
  std::uint64_t last_barrier_ = 0;
  MonoTime next_barrier_{};  // The earliest time to retry after a refused barrier.
  MonoTime next_expiry_{};
  std::deque<UserTask::Reply> ended_writes_;
  std::deque<UserTask::Read> ended_reads_;
  bool was_write_delivered_ = false;  // The last callback was that of a write.
};

}  // namespace quorate::rsm
