#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Tracks what the core has asked of the disk, and what the disk has confirmed.
//
// Figure 2 updates the persistent state "on stable storage before responding to RPCs". This core never waits for a
// disk. It changes the state in memory, and hands the change to the host with a token. The host returns the token when
// the write is durable. Until then, Outbox holds back the messages that depend on the write.
class DiskQueue {
 public:
  explicit DiskQueue(State& state) : state_(state) {}

  // Records that the state which was loaded at startup is on disk.
  void restore() { durable_term_ = state_->term(); }
  // Changes currentTerm and votedFor, and adds them to the next write.
  void save(HardState hard_state);

  [[nodiscard]] Term durable_term() const { return durable_term_; }
  [[nodiscard]] bool is_term_durable() const { return durable_term_ == state_->term(); }
  // Returns whether there are changes that the host has not been given yet.
  [[nodiscard]] bool has_unwritten() const { return hard_state_changed_ || state_->log.has_unpersisted(); }
  // Returns whether the host has a write that it has not confirmed yet.
  [[nodiscard]] bool is_writing() const { return !pending_.empty(); }
  [[nodiscard]] bool is_all_durable() const { return !has_unwritten() && !is_writing(); }
  // Returns how long a write has been waiting without any confirmation from the disk, or 0 if none is waiting.
  [[nodiscard]] std::int64_t wait_us() const;
  // Makes wait_us() count from now.
  void restart_wait();

  // Puts all unwritten changes into `into` as one write with a new token. The write may be empty.
  void take_write(Output& into);
  // Marks the write with this token and all earlier ones as durable. Returns how long the oldest of them had waited, or
  // nothing if the token was confirmed before.
  std::optional<std::int64_t> confirm(PersistToken token);
  // Call this when the entries after `last` have left the log. A write in progress may contain the old entries, so its
  // confirmation must not count for the new entries that get the same indexes.
  void forget_entries_after(Index last);

  // These ask the host for entries that are no longer in memory, or for a part of the newest snapshot.
  void read_log(const LogRead& read) { log_reads_.push_back(read); }
  void read_snapshot(const SnapshotRead& read) { snapshot_reads_.push_back(read); }
  [[nodiscard]] bool has_reads() const { return !log_reads_.empty() || !snapshot_reads_.empty(); }
  void take_reads(Output& into);

 private:
  struct PendingWrite {
    PersistToken token;
    Index last;  // The last index of the log that this write makes durable.
    Term term;
    MonoTime since;
  };

  PartRef<State> state_;
  bool hard_state_changed_ = false;
  Term durable_term_{};
  std::uint64_t last_token_ = 0;
  std::vector<PendingWrite> pending_;  // In the order of their tokens.
  std::vector<LogRead> log_reads_;
  std::vector<SnapshotRead> snapshot_reads_;
};

}  // namespace quorate::raft
