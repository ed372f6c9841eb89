#pragma once

// How one server's log becomes the first snapshot of a new cluster, for a rescue, a restore and an accepted loss
// . The application runs on a node that leads alone, whose writes and messages go nowhere.

#include <cstdint>
#include <functional>

#include "node/node.hpp"
#include "paxos/cluster.hpp"

namespace quorate::node {

// The cluster that starts from a rescued state.
struct NewCluster {
  paxos::ClusterId id;
  paxos::Seat voter;              // Its only initial member.
  std::uint64_t numbers_min = 0;  // See skip_numbers().
};

// Stores the node's state under this header.
using WriteFirstSnapshot = std::function<Result<void>(Node& node, const formats::SnapshotHeader& header)>;

// The node's config and log, changed so that it alone votes.
[[nodiscard]] NodeConfig rescuer_config();
void hand_to_rescuer(raft::Recovered& log, formats::SnapshotHeader& header);

// Elects the node and applies its whole log. `apply` applies some entries, and returns whether more are waiting.
void replay_alone(Node& node, const std::function<bool()>& apply);
// Commits and applies what has been submitted since.
void settle_alone(Node& node, const std::function<bool()>& apply);

// The header of the new cluster's first snapshot. The caller still has to apply skip_numbers() to it.
[[nodiscard]] formats::SnapshotHeader first_header(const Node& node, const NewCluster& cluster);

// Applications fence with zxids or indexes, so the new cluster continues such a number beyond all that were lost.
[[nodiscard]] std::uint64_t skip_numbers(std::uint64_t number, const NewCluster& cluster);
// NewCluster::numbers_min for this log. It is 0 unless so little is left that nothing shows how high the numbers were.
[[nodiscard]] std::uint64_t numbers_min_for(const raft::Recovered& log, WallTime now);

}  // namespace quorate::node
