#pragma once

// Decides whether continuing after a data loss could leave two running clusters. The successor cluster starts
// when a majority of the listed voters has left the old one. The old cluster is dead only if the remaining servers are
// not a quorum of its actual voters, and a lost entry may have changed those voters.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "raft/common/membership.hpp"
#include "raft/common/types.hpp"

namespace quorate::host {

// What a server with an incomplete log knows about its cluster's members.
struct MemberEvidence {
  // The configurations in the log, oldest first. They include at least the committed one and the newest one.
  std::vector<raft::StoredConfiguration> kept;
  Index commit{};
  raft::LogId last{};
  raft::LogId marked{};  // See raft::Loss::configuration.
  std::span<const raft::SalvagedRun> salvage = {};
};

// Returns why the cluster could split if `self` leaves it, as a clause for the operator, or nothing if the evidence
// shows no risk. `listed` must be sorted.
[[nodiscard]] std::optional<std::string> find_split_risk(const MemberEvidence& evidence,
                                                         const std::vector<NodeId>& listed, NodeId self);

// Returns such a clause for a risk that the server `objector` has found, or nothing if `objector` is NodeId{}.
[[nodiscard]] std::optional<std::string> objection_of(NodeId objector);

// Returns the voters. For a joint configuration, it omits those that are only in the outgoing half.
[[nodiscard]] std::vector<NodeId> incoming_voters(const raft::Configuration& configuration);
// Returns a text such as "server 1" or "servers 1, 2".
[[nodiscard]] std::string servers_named(const std::vector<NodeId>& ids);

}  // namespace quorate::host
