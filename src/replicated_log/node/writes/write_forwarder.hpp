#pragma once

// WriteForwarder gets writes into the leader's log. On a follower, it forwards this server's writes and decides when to
// resend them. On the leader, it proposes them together with those that the followers have forwarded.
//
// This server numbers its writes, and keeps each until it is applied here. A write can therefore be resent to every new
// leader, and is executed exactly once and in order. Commands that a leader issues by itself, such as a
// session expiry, are never sent to another leader (R-716, K-18).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/node/state/applied_state.hpp"
#include "replicated_log/node/state/log_clock.hpp"
#include "replicated_log/node/writes/batch_gatherer.hpp"
#include "replicated_log/node/writes/stream_intake.hpp"
#include "replicated_log/node/writes/sync_counter.hpp"
#include "replicated_log/raft/core.hpp"

namespace quorate::node {

class WriteForwarder {
 public:
  WriteForwarder(const formats::StreamId& stream, raft::Core& core, const AppliedState& state, const LogClock& clock,
                 NodeStats& stats)
      : core_(core), state_(state), clock_(clock), stats_(stats), own_(stream) {}

  // Whether the queue has space for a command with a body of this size. Any command fits into an empty queue.
  [[nodiscard]] bool has_room(std::size_t bytes) const;
  // Queues a command and returns its number. See OwnStream::add() for `encode`.
  template <class Encode>
  std::uint64_t enqueue(Caller caller, Encode encode) {
    return own_.add(caller, encode);
  }
  // Queues a command without flags, and returns its number.
  std::uint64_t enqueue(Caller caller, std::uint8_t kind, ByteView body);
  // Queues a raise of the feature level, and returns its number. It is resent like the writes that rely on it.
  std::uint64_t raise_level(std::uint32_t level);
  // The connection has closed, so its writes need not be sent again.
  void withdraw(Caller caller) { own_.withdraw(caller); }
  // How many of this server's writes are not applied yet.
  [[nodiscard]] std::size_t unapplied() const { return own_.unresolved(); }
  // Whether any write, local or forwarded, waits to be proposed.
  [[nodiscard]] bool has_waiting() const { return own_.waiting() > 0 || intake_.waiting() > 0; }

  // Whether `command` is this server's oldest unapplied write. Returns false for a later duplicate in the log.
  [[nodiscard]] bool is_next(const formats::CommandHeader& command) const {
    return command.stream == own_.id() && command.number == own_.first_unresolved();
  }
  // Drops the oldest write, which has just been applied.
  void resolve() { own_.resolve(); }
  // The number of the oldest unapplied write.
  [[nodiscard]] std::uint64_t first_unapplied() const { return own_.first_unresolved(); }
  // Whether this server queued its write `number` before it last stopped leading.
  [[nodiscard]] bool is_of_earlier_term(std::uint64_t number) const { return own_.is_of_earlier_term(number); }
  // Forgets the writes that an installed snapshot includes. Their results are unknown.
  void on_installed();
  // Call it whenever the term or the leader has changed.
  void on_new_leader(bool was_leader);

  // Closes the current batch. A leader then proposes as much as its log accepts, unless `must_wait` is set or
  // the gatherer holds the writes.
  void propose(bool must_wait);
  [[nodiscard]] BatchGatherer& gatherer() { return gatherer_; }
  [[nodiscard]] const BatchGatherer& gatherer() const { return gatherer_; }
  // Sets the check for each raise of the feature level that is proposed or forwarded. One that fails is abandoned.
  void check_raises_with(std::function<bool(std::uint32_t level)> may_raise) { may_raise_ = std::move(may_raise); }
  // Validates forwarded writes, so that nothing enters the log that a server could not apply (S-301).
  Result<void> check(NodeId from, const formats::StreamWrites& writes);
  // Queues validated writes on the leader. If they leave a gap, asks their sender for the missing ones.
  void accept(formats::StreamWrites&& writes, std::vector<formats::PeerEnvelope>& out);

  // Sends a follower's waiting writes, as far as the window allows.
  void forward(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out);
  // The next forward() starts again at the oldest unapplied write.
  void resend_all();
  // Makes the next forward() start at the write that the leader asks for. Fails with ErrorCode::invalid if that write
  // was never sent.
  Result<void> resend_from(const formats::StreamExpected& expected);
  // Call it on each tick of a follower. Resends if no write has been applied for too long.
  void resend_if_stalled();

 private:
  [[nodiscard]] StreamTable streams_in_log();
  void abandon_refused_raises(std::vector<Blob>& commands);

  raft::Core& core_;
  const AppliedState& state_;
  const LogClock& clock_;
  NodeStats& stats_;
  OwnStream own_;
  StreamIntake intake_;
  BatchGatherer gatherer_;
  SyncCounter syncs_;
  std::uint64_t oldest_unapplied_ = 0;  // The number of the oldest unapplied write at `progress_at_`.
  MonoTime progress_at_{};
  std::int64_t resend_timeout_us_ = 0;
  std::uint64_t last_expected_ = 0;  // The write number that the leader last asked for, or 0 after resend_all().
  std::function<bool(std::uint32_t)> may_raise_;
  // An upper bound on the feature level that any queued command raises the cluster to. The writes are decoded to
  // look for such commands only if this exceeds the current feature level.
  std::uint32_t queued_level_ = 0;
  std::vector<Blob> proposal_;  // Kept to reuse its memory.
};

}  // namespace quorate::node
