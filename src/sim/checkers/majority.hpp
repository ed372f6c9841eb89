#pragma once

// The checkers' own quorum arithmetic, which keeps them independent of the core's.

#include <algorithm>
#include <cstddef>
#include <vector>

#include "base/ids.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::sim {

// Returns whether `holds` is true for a majority of the incoming voters. The overload below takes the outgoing ones.
template <class Holds>
bool holds_for_most(const std::vector<raft::Member>& incoming, Holds holds) {
  std::size_t voters = 0;
  std::size_t held = 0;
  for (const raft::Member& member : incoming) {
    if (member.role == raft::MemberRole::voter) {
      ++voters;
      held += holds(member.id) ? 1U : 0U;
    }
  }
  return held > voters / 2;
}

template <class Holds>
bool holds_for_most(const std::vector<NodeId>& outgoing, Holds holds) {
  return static_cast<std::size_t>(std::ranges::count_if(outgoing, holds)) > outgoing.size() / 2;
}

template <class Holds>
bool holds_for_quorum(const raft::Configuration& configuration, Holds holds) {
  return holds_for_most(configuration.members, holds) &&
         (configuration.outgoing.empty() || holds_for_most(configuration.outgoing, holds));
}

}  // namespace quorate::sim
