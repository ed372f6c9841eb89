#include "replicated_log/node/members/held_entries.hpp"

#include <algorithm>

#include "replicated_log/raft/common/progress.hpp"

namespace quorate::node {

void HeldEntries::note(const raft::Core& core) {
  if (core.role() != raft::Role::leader) {
    raise(core.configuration(), core.leader(), core.commit_index(), Index{});
    return;
  }
  for (const raft::Progress& peer : core.peers()) {
    const Index acknowledged = std::min(peer.match(), core.commit_index());
    raise(core.configuration(), peer.id(), acknowledged, acknowledged);
  }
}

Index HeldEntries::of(const raft::Configuration& configuration, NodeId id) const {
  return find(configuration, id).index;
}

RestartCheck::Incumbent HeldEntries::incumbent(const raft::Core& core, NodeId id, bool has_had_leader,
                                               const std::function<bool(NodeId)>& is_sound) {
  note(core);
  // A voter in doubt may need this member's answer before it votes, so it cannot stand in for the member.
  const auto stands_in = [&](NodeId each) {
    return each != id && (each == core.self() ? !core.is_in_doubt() : is_sound(each));
  };
  const Held held = find(core.configuration(), id);
  return {.held = held.index,
          .acknowledged = held.acknowledged,
          .is_dispensable = has_had_leader && core.electorate().has_quorum(stands_in)};
}

HeldEntries::Held HeldEntries::find(const raft::Configuration& configuration, NodeId id) const {
  const raft::Member* const member = raft::find_member(configuration, id);
  const auto held = held_.find(id);
  const bool is_known =
      member != nullptr && held != held_.end() && held->second.incarnation_high == member->incarnation_high;
  return is_known ? held->second : Held{};
}

void HeldEntries::raise(const raft::Configuration& configuration, NodeId id, Index index, Index acknowledged) {
  if (const raft::Member* const member = raft::find_member(configuration, id)) {
    const Held known = find(configuration, id);
    held_[id] = Held{.incarnation_high = member->incarnation_high,
                     .index = std::max(index, known.index),
                     .acknowledged = std::max(acknowledged, known.acknowledged)};
  }
}

}  // namespace quorate::node
