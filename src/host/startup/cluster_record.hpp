#pragma once

// Which cluster a data directory belongs to.

#include "host/common/cluster_options.hpp"
#include "paxos/founding.hpp"
#include "raft/common/configuration.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::host {

// What the directory says of its cluster. One that began alone has no record: its identity names a cluster, whose
// founder it is. Errors as read_founding().
Result<paxos::FoundingState> founding_state(const ClusterOptions& listed, const storage::DataDirectory& directory);

// The configuration with which the cluster's log begins: every founder votes.
[[nodiscard]] raft::Configuration founders_configuration(const paxos::Cluster& cluster);

}  // namespace quorate::host
