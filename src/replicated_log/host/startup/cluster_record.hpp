#pragma once

// Reads which cluster a data directory belongs to. The server's own address is taken from its server line.

#include <string>

#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"

namespace quorate::host {

// Returns the value of the server line with this id, or an empty string if there is none.
[[nodiscard]] std::string listed_address(const ClusterOptions& listed, NodeId id);

// See storage::founding_state().
Result<paxos::FoundingState> founding_state(const ClusterOptions& listed, const storage::DataDirectory& directory);

}  // namespace quorate::host
