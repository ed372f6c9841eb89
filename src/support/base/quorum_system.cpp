#include "support/base/quorum_system.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"
#include "support/base/limits.hpp"

namespace quorate {
namespace {

bool names_server(std::span<const NodeId> servers, NodeId id) {
  return std::ranges::find(servers, id) != servers.end();
}

}  // namespace

bool are_well_formed(const QuorumGroups& groups) {
  const auto is_valid = [](const GroupMember& each) {
    return is_server(each.server) && each.weight <= voter_weight_max;
  };
  return groups.size() <= limits::servers_max && std::ranges::all_of(groups, is_valid) &&
         std::ranges::adjacent_find(groups, std::ranges::greater_equal{}, &GroupMember::server) == groups.end();
}

bool is_quorum_of(std::span<const NodeId> voters, const QuorumGroups& groups, const ServerTest& is_in) {
  if (groups.empty()) {
    return 2 * std::ranges::count_if(voters, std::cref(is_in)) > std::ssize(voters);
  }
  std::size_t with_weight = 0;
  std::size_t won = 0;
  for (const GroupMember& first : groups) {
    if (std::ranges::find(groups, first.group, &GroupMember::group)->server != first.server) {
      continue;  // Each group is counted once, at its first member.
    }
    std::uint64_t total = 0;
    std::uint64_t present = 0;
    for (const GroupMember& member : groups) {
      if (member.group == first.group) {
        total += member.weight;
        present += names_server(voters, member.server) && is_in(member.server) ? member.weight : 0;
      }
    }
    with_weight += total > 0 ? 1U : 0U;
    won += 2 * present > total ? 1U : 0U;
  }
  return 2 * won > with_weight;
}

bool QuorumSystem::is_quorum(std::span<const NodeId> servers) const {
  return is_quorum([servers](NodeId id) { return names_server(servers, id); });
}

bool QuorumSystem::meets_every_quorum(std::span<const NodeId> servers) const {
  return !is_quorum([servers](NodeId id) { return !names_server(servers, id); });
}

std::string QuorumSystem::quorum_text() const {
  return groups.empty() ? std::to_string(voters.size() / 2 + 1) : "a quorum";
}

std::vector<std::vector<NodeId>> QuorumSystem::subsets() const {
  ensure(voters.size() <= 16, "the voters are few enough to enumerate their subsets (R-414)");
  std::vector<std::vector<NodeId>> sets(std::size_t{1} << voters.size());
  for (std::size_t bits = 0; bits < sets.size(); ++bits) {
    for (std::size_t at = 0; at < voters.size(); ++at) {
      if ((bits >> at & 1U) != 0) {
        sets[bits].push_back(voters[at]);
      }
    }
  }
  return sets;
}

bool QuorumSystem::is_plain() const {
  const QuorumSystem plain{.voters = voters};
  return std::ranges::all_of(subsets(), [&](const auto& set) { return is_quorum(set) == plain.is_quorum(set); });
}

std::size_t QuorumSystem::failures_tolerated(std::span<const NodeId> running) const {
  ensure(is_quorum(running), "only a quorum can tolerate a failure");
  std::size_t tolerated = voters.size();
  for (const std::vector<NodeId>& failed : subsets()) {
    if (!is_quorum([&](NodeId id) { return names_server(running, id) && !names_server(failed, id); })) {
      tolerated = std::min(tolerated, failed.size() - 1);
    }
  }
  return tolerated;
}

}  // namespace quorate
