#pragma once

// Decides whether continuing after a data loss could leave two running clusters. A new cluster starts once a
// quorum of the voters in the configuration file has left the old one. That is safe only if the servers that stay
// cannot form a quorum of the old cluster. They might, if a lost log entry changed the old cluster's voters.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/raft/common/membership.hpp"
#include "replicated_log/raft/common/types.hpp"

namespace quorate::host {

// What a server with an incomplete log knows about its cluster's members.
struct MemberEvidence {
  // The configurations in the log, oldest first. They include at least the committed one and the newest one.
  std::vector<raft::StoredConfiguration> kept;
  Index commit{};
  raft::LogId last{};
  raft::LogId marked{};  // An upper bound on the position of the newest configuration entry before the damage.
  std::span<const raft::SalvagedRun> salvage = {};
};

// Returns a phrase that tells the operator why the cluster could split if the server `self` leaves, or nothing if the
// evidence shows no risk. `listed` comes from the configuration file.
[[nodiscard]] std::optional<std::string> find_split_risk(const MemberEvidence& evidence, const QuorumSystem& listed,
                                                         NodeId self);

// Returns a phrase that tells the operator that the server `objector` has found a risk of a split, or nothing if
// `objector` is NodeId{}.
[[nodiscard]] std::optional<std::string> objection_of(NodeId objector);

// Returns a text such as "server 1" or "servers 1, 2".
[[nodiscard]] std::string servers_named(const std::vector<NodeId>& ids);

}  // namespace quorate::host
