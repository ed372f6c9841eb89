#include "host/startup/cluster_record.hpp"

#include "storage/directory/founding_file.hpp"

namespace quorate::host {

Result<paxos::FoundingState> founding_state(const ClusterOptions& listed, const storage::DataDirectory& directory) {
  Result<std::optional<paxos::FoundingState>> read = storage::read_founding(directory);
  if (!read) {
    return std::unexpected(read.error());
  }
  paxos::FoundingState state = std::move(*read).value_or(paxos::FoundingState{});
  if (state.restore.backup) {
    return state;  // The cluster in its identity is only a proposal.
  }
  const storage::Identity& identity = directory.identity();
  const paxos::ClusterId cluster{.high = identity.cluster_high, .low = identity.cluster_low};
  if (state.cluster && cluster != paxos::ClusterId{} && state.cluster->id != cluster) {
    return failure(
        ErrorCode::corrupt,
        directory.paths().data + " holds the bootstrap record of one cluster and the identity of " +
            "another: files from two data directories were mixed; restore the whole directory from one backup");
  }
  if (!state.cluster && cluster != paxos::ClusterId{}) {
    const formats::ServerLine* const own = listed.find(identity.node);
    state = paxos::FoundingState{};
    state.cluster = paxos::Cluster{
        .id = cluster,
        .founders = {{.seat = {.id = identity.node,
                               .incarnation = {.high = identity.incarnation_high, .low = identity.incarnation_low}},
                      .address = own != nullptr ? formats::canonical_value(*own) : std::string()}}};
  }
  return state;
}

raft::Configuration founders_configuration(const paxos::Cluster& cluster) {
  raft::Configuration configuration;
  for (const paxos::Founder& founder : cluster.founders) {
    configuration.members.push_back(raft::Member{.id = founder.seat.id,
                                                 .incarnation_high = founder.seat.incarnation.high,
                                                 .incarnation_low = founder.seat.incarnation.low,
                                                 .role = raft::MemberRole::voter,
                                                 .address = founder.address});
  }
  return configuration;
}

}  // namespace quorate::host
