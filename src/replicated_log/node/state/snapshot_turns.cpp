#include "replicated_log/node/state/snapshot_turns.hpp"

#include <algorithm>

namespace quorate::node {

bool SnapshotTurns::is_peer_ahead(const raft::Configuration& configuration, NodeId self,
                                  const std::function<formats::SnapshotPhase(NodeId)>& phase_of) {
  using enum formats::SnapshotPhase;
  const auto is_ahead = [&](const raft::Member& peer) {
    const formats::SnapshotPhase phase =
        peer.id != self && raft::is_voter(configuration, peer.id) ? phase_of(peer.id) : none;
    return phase == writing || (phase == waiting && peer.id < self);
  };
  return raft::is_voter(configuration, self) && std::ranges::any_of(configuration.members, is_ahead);
}

bool SnapshotTurns::may_begin(SnapshotNeed need, bool is_behind_peer, MonoTime now) {
  if (need == SnapshotNeed::none) {
    due_since_.reset();
    return false;
  }
  due_since_ = due_since_.value_or(now);
  return need == SnapshotNeed::urgent || !is_behind_peer || now >= after_ms(*due_since_, wait_ms_max);
}

}  // namespace quorate::node
