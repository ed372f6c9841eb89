#pragma once

// The one place that answers "is this set of servers a quorum?".

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "support/base/ids.hpp"

namespace quorate {

// What ZooKeeper's lines `group.G` and `weight.N` say about one server.
struct GroupMember {
  NodeId server{};
  std::uint64_t group = 0;
  std::uint64_t weight = 1;

  friend bool operator==(const GroupMember&, const GroupMember&) = default;
};
// Sorted by server. If it is empty, a quorum is a plain majority of the voters.
using QuorumGroups = std::vector<GroupMember>;

inline constexpr std::uint64_t voter_weight_max = std::uint64_t{1} << 53;  // No sum of weights can overflow.

// Says whether a server belongs to the set in question.
using ServerTest = std::function<bool(NodeId)>;

// Returns whether the groups are sorted, name no server twice, and are within the limits.
[[nodiscard]] bool are_well_formed(const QuorumGroups& groups);

// Returns whether the `voters` that pass the test are a quorum. With groups, they need more than half of the weight in
// more than half of the groups that have any weight. A voter that is in no group has no weight. A group's member that
// is not a voter counts as one that is down, so the groups keep their meaning while a server is being replaced.
[[nodiscard]] bool is_quorum_of(std::span<const NodeId> voters, const QuorumGroups& groups, const ServerTest& is_in);

// The voters of a cluster, and the rule that says which sets of them may decide. Any two quorums share a voter.
struct QuorumSystem {
  std::vector<NodeId> voters{};
  QuorumGroups groups{};

  [[nodiscard]] bool is_quorum(const ServerTest& is_in) const { return is_quorum_of(voters, groups, is_in); }
  [[nodiscard]] bool is_quorum(std::span<const NodeId> servers) const;
  [[nodiscard]] bool is_quorum_alone(NodeId server) const { return is_quorum({&server, 1}); }
  // Returns whether the other voters are no quorum. Every quorum has this property, and so do some smaller sets.
  [[nodiscard]] bool meets_every_quorum(std::span<const NodeId> servers) const;
  // Returns the size of a majority, or "a quorum" if there are groups, for a text such as "2 of the 3 voters".
  [[nodiscard]] std::string quorum_text() const;

  // ---- These enumerate the sets of voters, of which there must be at most 16.

  [[nodiscard]] std::vector<std::vector<NodeId>> subsets() const;
  // Returns whether the quorums are exactly the majorities.
  [[nodiscard]] bool is_plain() const;
  // Returns how many of the voters in the quorum `running` may fail, whichever they are.
  [[nodiscard]] std::size_t failures_tolerated(std::span<const NodeId> running) const;

  friend bool operator==(const QuorumSystem&, const QuorumSystem&) = default;
};

}  // namespace quorate
