#include "simulation/sim/cluster/machine_start.hpp"

#include "replicated_log/storage/directory/founding_file.hpp"

namespace quorate::sim {

paxos::Cluster cluster_of(const raft::Configuration& founding) {
  paxos::Cluster cluster{.id = simulated_cluster, .founders = {}};
  for (const raft::Member& member : founding.members) {
    if (member.role == raft::MemberRole::voter) {
      const paxos::Incarnation incarnation{.high = member.incarnation_high, .low = member.incarnation_low};
      cluster.founders.push_back({.seat = {.id = member.id, .incarnation = incarnation}, .address = member.address});
    }
  }
  return cluster;
}

Result<void> restore_backup(const formats::ContentFormat& format, storage::Disk& disk,
                            const storage::Identity& identity) {
  const Result<storage::DataDirectory> directory = storage::DataDirectory::open(format, disk, machine_paths, identity);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  const paxos::Backup backup{.fingerprint = 1, .source = simulated_cluster};
  return storage::write_founding(*directory,
                                 {.enrolled = {}, .decree = {}, .cluster = {}, .restore = {.backup = backup}});
}

std::optional<Result<storage::Recovery>> MachineStart::recover(storage::DataDirectory& directory) {
  Result<storage::Recovery> recovery = storage::recover(directory, sink(), {});
  if (recovery) {
    damage.insert(damage.end(), recovery->damage.begin(), recovery->damage.end());
  }
  return recovery;
}

host::Started<paxos::Cluster> MachineStart::find_cluster(storage::DataDirectory& directory,
                                                         const paxos::FoundingState& state) {
  if (state.cluster) {
    return *state.cluster;
  }
  // If the incarnation differs, the server set its data aside during an earlier, failed attempt to start. It is no
  // longer an initial member, and must join through the bootstrap protocol.
  if (!cluster || directory.identity().incarnation_high != fresh.incarnation_high) {
    return host::start_failure(host::StartFailure::Kind::stopped, {});
  }
  paxos::FoundingState decided = state;
  decided.cluster = cluster;
  if (const Result<void> written = storage::write_founding(directory, decided); !written) {
    return host::start_failure(host::StartFailure::Kind::unusable, written.error().message);
  }
  return *cluster;
}

host::Started<bool> MachineStart::avoid_second_cluster(storage::DataDirectory& /*directory*/,
                                                       const paxos::Cluster& own) {
  if (!has_found_member) {
    checks_for = own;
    return host::start_failure(host::StartFailure::Kind::stopped, {});
  }
  return *has_found_member;
}

host::Started<bool> MachineStart::await_leader(const storage::Identity& identity, bool /*is_endless*/) {
  if (!has_found_leader) {
    asks_for_leader = identity;
  }
  return has_found_leader;
}

host::Started<host::CopyFate> MachineStart::settle_copy(const storage::Identity& identity) {
  if (!copy_fate) {
    asks_about_copy = identity;
    return host::start_failure(host::StartFailure::Kind::unusable,
                               "it waits with a copy of another server's directory");
  }
  return *copy_fate;
}

}  // namespace quorate::sim
