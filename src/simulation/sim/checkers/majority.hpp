#pragma once

// The checkers' own quorum arithmetic, which keeps them independent of the core's.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

// Returns whether `holds` is true for most of the weight in most of the groups. The simulator has few groups.
template <class Holds>
bool holds_for_groups(const QuorumGroups& groups, Holds holds) {
  std::array<std::int64_t, 8> lead{};
  std::array<bool, 8> has_weight{};
  for (const GroupMember& each : groups) {
    lead.at(each.group) += static_cast<std::int64_t>(each.weight) * (holds(each.server) ? 1 : -1);
    has_weight.at(each.group) = has_weight.at(each.group) || each.weight > 0;
  }
  return std::ranges::count_if(lead, [](std::int64_t each) { return each > 0; }) >
         std::ranges::count(has_weight, true) / 2;
}

template <class Holds>
bool holds_for_incoming(const raft::Configuration& configuration, Holds holds) {
  if (!configuration.groups.empty()) {
    return holds_for_groups(configuration.groups, [&](NodeId id) {
      const raft::Member* const member = raft::find_member(configuration, id);
      return member != nullptr && member->role == raft::MemberRole::voter && holds(id);
    });
  }
  std::size_t voters = 0;
  std::size_t held = 0;
  for (const raft::Member& member : configuration.members) {
    if (member.role == raft::MemberRole::voter) {
      ++voters;
      held += holds(member.id) ? 1U : 0U;
    }
  }
  return held > voters / 2;
}

template <class Holds>
bool holds_for_outgoing(const raft::Configuration& configuration, Holds holds) {
  const std::vector<NodeId>& voters = configuration.outgoing;
  if (!configuration.outgoing_groups.empty()) {
    return holds_for_groups(configuration.outgoing_groups,
                            [&](NodeId id) { return std::ranges::count(voters, id) > 0 && holds(id); });
  }
  return static_cast<std::size_t>(std::ranges::count_if(voters, holds)) > voters.size() / 2;
}

template <class Holds>
bool holds_for_quorum(const raft::Configuration& configuration, Holds holds) {
  return holds_for_incoming(configuration, holds) &&
         (configuration.outgoing.empty() || holds_for_outgoing(configuration, holds));
}

// Returns whether the server is among the new voters, with a weight.
inline bool has_weight_in(const raft::Configuration& configuration, NodeId id) {
  const raft::Member* const member = raft::find_member(configuration, id);
  const auto weighs = [id](const GroupMember& each) { return each.server == id && each.weight > 0; };
  return member != nullptr && member->role == raft::MemberRole::voter &&
         (configuration.groups.empty() || std::ranges::any_of(configuration.groups, weighs));
}

}  // namespace quorate::sim
