#pragma once

// The environment in which a simulated server runs the production startup code, host::open_data(). A real server blocks
// there to query its peers, but simulated code cannot block. So the peers' answers are filled in beforehand. If an
// answer is missing, open_data() fails, a StageProcess obtains the answer, and the server calls open_data() again.

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/raft/common/configuration.hpp"

namespace quorate::sim {

inline constexpr paxos::ClusterId simulated_cluster{.high = 7, .low = 8};
inline const storage::Paths machine_paths{.data = "data", .log = "datalog"};

// Returns the cluster whose initial members are the voters of `founding`.
[[nodiscard]] paxos::Cluster cluster_of(const raft::Configuration& founding);
// Simulates `quorate restore` on an empty disk, but writes no snapshot. `identity` holds the id of the new cluster that
// will be created from the backup.
Result<void> restore_backup(const formats::ContentFormat& format, storage::Disk& disk,
                            const storage::Identity& identity);

struct MachineStart final : host::StartEnvironment {
  [[nodiscard]] WallTime wall_time() const override { return wall; }
  [[nodiscard]] storage::Identity fresh_identity() override { return fresh; }
  std::optional<Result<storage::Recovery>> recover(storage::DataDirectory& directory) override;
  void note_plan(const storage::Plan& plan) override { plans.push_back(plan); }
  Result<void> rescue(node::StoredLog stored, const node::NewCluster& successor,
                      const node::WriteFirstSnapshot& write) override {
    return rescue_state(std::move(stored), successor, write);
  }
  host::Started<paxos::Cluster> find_cluster(storage::DataDirectory& directory,
                                             const paxos::FoundingState& state) override;
  host::Started<bool> avoid_second_cluster(storage::DataDirectory& directory, const paxos::Cluster& own) override;
  host::Started<bool> await_leader(const storage::Identity& identity, bool is_endless) override;
  host::Started<host::CopyFate> settle_copy(const storage::Identity& identity) override;

  WallTime wall{};
  storage::Identity fresh;
  // The server's cluster, or empty if the bootstrap protocol has yet to find it.
  std::optional<paxos::Cluster> cluster;
  std::function<formats::SnapshotSink()> sink;  // Returns a sink that loads a snapshot into an empty state.
  std::function<Result<void>(node::StoredLog&&, const node::NewCluster&, const node::WriteFirstSnapshot&)> rescue_state;
  // The result of host::SecondClusterCheck, or empty if that check has not run yet.
  std::optional<bool> has_found_member = false;
  // Since its last attempt to start, the server has learned that its peers have a leader.
  bool has_found_leader = false;
  std::optional<host::CopyFate> copy_fate;  // The result of host::CopyWait, if that has run.

  // The following fields are outputs, which are filled in while open_data() runs.
  // The server's identity. Set only if startup was aborted to wait until the peers have a leader.
  std::optional<storage::Identity> asks_for_leader;
  // The server's own cluster. Set only if startup was aborted to check that no peer is in a different cluster.
  std::optional<paxos::Cluster> checks_for;
  // The identity of a copy. Set only if startup was aborted to wait for its fate.
  std::optional<storage::Identity> asks_about_copy;
  std::vector<storage::Damage> damage;
  std::vector<storage::Plan> plans;
};

}  // namespace quorate::sim
