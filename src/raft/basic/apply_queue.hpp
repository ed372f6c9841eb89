#pragma once

#include <algorithm>
#include <cstddef>

#include "base/ids.hpp"
#include "raft/common/part_ref.hpp"
#include "raft/common/state.hpp"

namespace quorate::raft {

// Hands committed entries to the state machine, and drops them from memory afterwards.
//
// Figure 2, rules for all servers: "If commitIndex > lastApplied: increment lastApplied, apply log[lastApplied] to
// state machine." Here the host applies the entries at its own pace, and reports how far it has come.
class ApplyQueue {
 public:
  explicit ApplyQueue(State& state) : state_(state) {}

  // Starts after the snapshot that was loaded at startup.
  void restore();
  // Continues after a snapshot that has replaced the log and the state machine.
  void skip_to(Index snapshot);

  [[nodiscard]] bool has_entries() const { return handed_out_ < applicable(); }
  // Puts the entries that have become applicable into `into`. Each index is handed out once, in order.
  void take_entries(Output& into);
  // The state machine has applied everything up to `index`.
  void applied(Index index);
  // A snapshot of this server's state at `point` is durable, so the entries up to it are no longer needed.
  void compacted(LogId point);

  // Returns whether so much is waiting to be applied that the log must take no further entries.
  [[nodiscard]] bool has_backlog() const;

 private:
  // An entry is applied when it is committed and also on this server's disk. Otherwise a crash could leave a snapshot
  // that is ahead of the log.
  [[nodiscard]] Index applicable() const { return std::min(state_->commit, state_->log.durable()); }

  PartRef<State> state_;
  Index handed_out_{};              // The last index that the host has been given to apply.
  std::size_t restored_bytes_ = 0;  // An upper bound on the bytes that were loaded at startup and are still in memory.
};

}  // namespace quorate::raft
