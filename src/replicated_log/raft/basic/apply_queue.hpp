#pragma once

#include <cstddef>

#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Hands committed entries to the state machine, and drops them from memory afterwards.
//
// Figure 2, rules for all servers: "If commitIndex > lastApplied: increment lastApplied, apply log[lastApplied] to
// state machine." Here the host applies the entries at its own pace, and reports how far it has come.
//
// A committed entry is on the disks of a quorum, which need not include this server. So the state machine may run ahead
// of this server's disk, by up to Limits::ahead_bytes_max.
class ApplyQueue {
 public:
  explicit ApplyQueue(State& state) : state_(state) {}

  // Starts after the snapshot that was loaded at startup.
  void restore();
  // Continues after a snapshot that has replaced the log and the state machine.
  void skip_to(Index snapshot);

  [[nodiscard]] bool has_entries() const {
    return handed_out_ < state_->commit && (handed_out_ < state_->log.durable() || may_run_ahead());
  }
  // Puts the entries that have become applicable into `into`. Each index is handed out once, in order.
  void take_entries(Output& into);
  // The state machine has applied everything up to `index`.
  void applied(Index index);
  void allow_ahead(bool is_allowed) { is_ahead_allowed_ = is_allowed; }
  // The disk has confirmed a write. Before that, the log was durable up to `before`.
  void on_persisted(Index before);
  // A snapshot of this server's state at `point` is durable, so the entries up to it are no longer needed.
  void compacted(LogId point);

  // Returns whether so much is waiting to be applied that the log must take no further entries.
  [[nodiscard]] bool has_backlog() const;
  // Returns the size of the entries that were handed out, and are not on this server's disk yet.
  [[nodiscard]] std::size_t ahead_bytes() const { return ahead_bytes_; }

 private:
  [[nodiscard]] bool may_run_ahead() const;
  void release_applied();

  PartRef<State> state_;
  Index handed_out_{};  // The last index that the host has been given to apply.
  std::size_t ahead_bytes_ = 0;
  bool is_ahead_allowed_ = true;
  std::size_t restored_bytes_ = 0;  // An upper bound on the bytes that were loaded at startup and are still in memory.
};

}  // namespace quorate::raft
