#pragma once

// CallQueue holds the user's calls until the node takes them. It outlives the restarts of a member, and any thread may
// use it. A call that fails while it is still queued has had no effect.

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <mutex>
#include <optional>
#include <quorate/rsm/state_machine.hpp>
#include <string>
#include <vector>

#include "support/base/ids.hpp"

namespace quorate::rsm {

struct Call {
  enum class Kind : std::uint8_t { write, set_members, read, local_read, transfer, snapshot };
  Kind kind = Kind::write;
  std::string bytes{};  // The command, or the server lines.
  NodeId target{};      // The target of a leadership transfer.
  MonoTime deadline{};
  const void* owner = nullptr;       // Identifies a blocking call, so that its caller can withdraw it.
  Callback<std::string> on_reply{};  // Reads use `on_read` instead.
  Callback<const StateMachine*> on_read{};

  void fail(Error why) {
    if (on_read) {
      on_read(std::unexpected(std::move(why)));
    } else {
      on_reply(std::unexpected(std::move(why)));
    }
  }
};

class CallQueue {
 public:
  static constexpr std::size_t calls_max = 65536;  // The limit for each lane.

  // Calls keep their order within a lane, and never wait for another lane.
  enum class Lane : std::uint8_t { writes, reads, local_reads, requests };

  // An empty queue accepts one call of any size.
  explicit CallQueue(std::size_t queued_bytes_max = 4 * bytes_max) : queued_bytes_max_(queued_bytes_max) {}

  // Returns true if the call's lane was empty, so that the member's thread must be woken. Fails with Code::refused if
  // the queue is full or closed.
  Result<bool> push(Call&& call);
  // Offers the calls to `take` in order, and removes them while it returns true. `take` must not use the queue.
  void take_while(Lane lane, const std::function<bool(Call&)>& take);
  // Removes and returns the calls whose deadline has passed.
  std::vector<Call> take_expired(MonoTime now);
  // Refuses the calls whose deadline has passed, with this reason. If callbacks throw, it throws the last exception at
  // the end.
  void expire(MonoTime now, const std::function<std::string()>& reason);
  // Removes this owner's call without running its callback. Returns false if the call has already been taken.
  bool withdraw(const void* owner);
  // Refuses all queued and future calls with this reason.
  void close(const std::string& reason);
  [[nodiscard]] bool empty() const;
  [[nodiscard]] bool has_writes() const;

 private:
  std::vector<Call> remove_if(const std::function<bool(const Call&)>& is_removed);

  const std::size_t queued_bytes_max_;
  mutable std::mutex mutex_;
  std::array<std::deque<Call>, 4> lanes_;
  std::size_t bytes_ = 0;
  std::optional<std::string> closed_;
};

}  // namespace quorate::rsm
