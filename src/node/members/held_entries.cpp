#include "node/members/held_entries.hpp"

#include <algorithm>

#include "raft/common/progress.hpp"

namespace quorate::node {

void HeldEntries::note(const raft::Core& core) {
  if (core.role() != raft::Role::leader) {
    raise(core.configuration(), core.leader(), core.commit_index());
    return;
  }
  for (const raft::Progress& peer : core.peers()) {
    raise(core.configuration(), peer.id(), std::min(peer.match(), core.commit_index()));
  }
}

Index HeldEntries::of(const raft::Configuration& configuration, NodeId id) const {
  const raft::Member* const member = raft::find_member(configuration, id);
  const auto held = held_.find(id);
  const bool is_known =
      member != nullptr && held != held_.end() && held->second.incarnation_high == member->incarnation_high;
  return is_known ? held->second.index : Index{};
}

RestartCheck::Incumbent HeldEntries::incumbent(const raft::Core& core, NodeId id, bool has_had_leader,
                                               const std::function<bool(NodeId)>& is_connected) {
  note(core);
  const auto is_present = [&](NodeId each) { return each != id && (each == core.self() || is_connected(each)); };
  return {.held = of(core.configuration(), id),
          .is_dispensable = has_had_leader && core.electorate().has_quorum(is_present)};
}

void HeldEntries::raise(const raft::Configuration& configuration, NodeId id, Index index) {
  if (const raft::Member* const member = raft::find_member(configuration, id)) {
    const Index highest = std::max(index, of(configuration, id));
    held_[id] = Held{.incarnation_high = member->incarnation_high, .index = highest};
  }
}

}  // namespace quorate::node
