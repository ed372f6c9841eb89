#pragma once

// Decides whether going on after a loss could leave two clusters. The successor starts when a majority of the
// listed voters has left. That ends the old cluster only if the other servers are no quorum of its real voters, which a
// lost entry may have changed.

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "raft/common/membership.hpp"
#include "raft/common/types.hpp"

namespace quorate::host {

// What a server with an incomplete log knows about its cluster's members.
struct MemberEvidence {
  std::vector<raft::StoredConfiguration> kept;  // Of its log, oldest first: at least the committed and the newest one.
  Index commit{};
  raft::LogId last{};
  raft::LogId marked{};  // See raft::Loss::configuration.
  std::span<const raft::SalvagedRun> salvage = {};
};

// The reason, as a clause for the operator. Empty if the evidence shows none. `listed` is ascending, and `self` leaves.
[[nodiscard]] std::optional<std::string> find_split_risk(const MemberEvidence& evidence,
                                                         const std::vector<NodeId>& listed, NodeId self);

// The same, if another server has found a risk. Empty for NodeId{}.
[[nodiscard]] std::optional<std::string> objection_of(NodeId objector);

// The voters, without those of a joint configuration that are only in the outgoing half.
[[nodiscard]] std::vector<NodeId> incoming_voters(const raft::Configuration& configuration);
// "server 1" or "servers 1, 2".
[[nodiscard]] std::string servers_named(const std::vector<NodeId>& ids);

}  // namespace quorate::host
