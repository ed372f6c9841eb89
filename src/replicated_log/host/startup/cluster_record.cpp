#include "replicated_log/host/startup/cluster_record.hpp"

namespace quorate::host {

std::string listed_address(const ClusterOptions& listed, NodeId id) {
  const formats::ServerLine* const line = listed.find(id);
  return line != nullptr ? formats::canonical_value(*line) : std::string();
}

Result<paxos::FoundingState> founding_state(const ClusterOptions& listed, const storage::DataDirectory& directory) {
  return storage::founding_state(directory, listed_address(listed, directory.identity().node));
}

}  // namespace quorate::host
