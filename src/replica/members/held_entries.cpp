#include "replica/members/held_entries.hpp"

#include <algorithm>

#include "raft/progress.hpp"

namespace quorate::replica {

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

void HeldEntries::raise(const raft::Configuration& configuration, NodeId id, Index index) {
  if (const raft::Member* const member = raft::find_member(configuration, id)) {
    const Index highest = std::max(index, of(configuration, id));
    held_[id] = Held{.incarnation_high = member->incarnation_high, .index = highest};
  }
}

}  // namespace quorate::replica
