#pragma once

// Turns one server's log into the first snapshot of a new cluster. This is used for a rescue, a restore and an accepted
// data loss. The log is replayed on a node that is the only voter, and whose disk writes and
// messages are discarded.

#include <cstdint>
#include <functional>

#include "replicated_log/node/node.hpp"
#include "replicated_log/paxos/cluster.hpp"

namespace quorate::node {

// The cluster that starts from a rescued state.
struct NewCluster {
  paxos::ClusterId id;
  paxos::Seat voter;            // Its only initial member.
  WallTime time{};              // When it is created. Its zxids or indexes are derived from this.
  bool may_lack_writes = true;  // The old cluster may have acknowledged writes that the state lacks.
};

// Stores the node's state under this header. `additions` is a digest of what the application has added to the result of
// the log, or 0 if that is nothing.
using WriteFirstSnapshot =
    std::function<Result<void>(Node& node, const formats::SnapshotHeader& header, std::uint64_t additions)>;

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

// Returns the zxid or index after which the new cluster goes on, given the number and the time of the last entry that
// it keeps. Applications use these numbers as fencing tokens. If the clock is sane, the result is above every number
// that the old cluster or an earlier restore has issued.
[[nodiscard]] std::uint64_t skip_numbers(std::uint64_t last, WallTime last_time, const NewCluster& cluster);

}  // namespace quorate::node
