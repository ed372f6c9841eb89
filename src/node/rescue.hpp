#pragma once

// Turns one server's log into the first snapshot of a new cluster. This is used for a rescue, a restore and an accepted
// data loss. The log is replayed on a node that is the only voter, and whose disk writes and
// messages are discarded.

#include <cstdint>
#include <functional>

#include "node/node.hpp"
#include "paxos/cluster.hpp"

namespace quorate::node {

// The cluster that starts from a rescued state.
struct NewCluster {
  paxos::ClusterId id;
  paxos::Seat voter;              // Its only initial member.
  std::uint64_t numbers_min = 0;  // The lower bound for the new cluster's zxids or indexes. See skip_numbers().
};

// Stores the node's state under this header.
using WriteFirstSnapshot = std::function<Result<void>(Node& node, const formats::SnapshotHeader& header)>;

// These two prepare the replay. They return the settings of a temporary server, the rescuer, and rewrite the log's
// configurations to make the rescuer the only voter.
[[nodiscard]] NodeConfig rescuer_config();
void hand_to_rescuer(raft::Recovered& log, formats::SnapshotHeader& header);

// Elects the node and applies its whole log. `apply` applies some entries, and returns whether more are waiting.
void replay_alone(Node& node, const std::function<bool()>& apply);
// Commits and applies the commands that were submitted after replay_alone().
void settle_alone(Node& node, const std::function<bool()>& apply);

// The header of the new cluster's first snapshot. The caller still has to apply skip_numbers() to it.
[[nodiscard]] formats::SnapshotHeader first_header(const Node& node, const NewCluster& cluster);

// Returns a zxid or index for the new cluster that is above any that the old cluster may have issued, because
// applications use these numbers as fencing tokens.
[[nodiscard]] std::uint64_t skip_numbers(std::uint64_t number, const NewCluster& cluster);
// Returns the lower bound for the new cluster's zxids or indexes. Normally the log shows how high the old ones were,
// and the result is 0. If the log has neither a snapshot nor a command, the bound is derived from `now`.
[[nodiscard]] std::uint64_t numbers_min_for(const raft::Recovered& log, WallTime now);

}  // namespace quorate::node
