#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/node/state/snapshot_policy.hpp"

namespace quorate::node {

// SnapshotTurns lets the voters write their snapshots one after another, so that a quorum stays at full speed.
// What it hears of the peers may be late or lost. Two snapshots then overlap, or one waits until it is urgent.
class SnapshotTurns {
 public:
  // No snapshot waits longer than this, because the peer that it waits for may hang.
  static constexpr std::int64_t wait_ms_max = 60'000;

  // Returns whether `self` is a voter, and another voter is writing a snapshot or has a lower id and is waiting.
  [[nodiscard]] static bool is_peer_ahead(const raft::Configuration& configuration, NodeId self,
                                          const std::function<formats::SnapshotPhase(NodeId)>& phase_of);

  // Call this in each loop iteration. Returns whether this server's snapshot should begin now.
  [[nodiscard]] bool may_begin(SnapshotNeed need, bool is_behind_peer, MonoTime now);

 private:
  std::optional<MonoTime> due_since_;
};

}  // namespace quorate::node
