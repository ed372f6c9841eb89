#pragma once

// The environment in which the production host::open_data() runs for one simulated start. Simulated code cannot block,
// so the answers of the other servers are set beforehand. If an answer is missing, the start ends. It is repeated once
// a StageProcess has obtained that answer.

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "host/startup/start_options.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::sim {

inline constexpr paxos::ClusterId simulated_cluster{.high = 7, .low = 8};
inline const storage::Paths machine_paths{.data = "data", .log = "datalog"};

// Returns the cluster whose initial members are the voters of `founding`.
[[nodiscard]] paxos::Cluster cluster_of(const raft::Configuration& founding);
// Writes the files of `quorate restore`, except the snapshot, to an empty disk. `identity` names the cluster that the
// backup is to become.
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

  WallTime wall{};
  storage::Identity fresh;
  std::optional<paxos::Cluster> cluster;        // If this is empty, the bootstrap protocol has to find the cluster.
  std::function<formats::SnapshotSink()> sink;  // Returns a sink that loads a snapshot into an empty state.
  std::function<Result<void>(node::StoredLog&&, const node::NewCluster&, const node::WriteFirstSnapshot&)> rescue_state;
  std::optional<bool> has_found_member = false;  // Empty if a host::SecondClusterCheck has to run first.
  bool has_found_leader = false;                 // A LeaderSurvey has succeeded since the previous start.

  // The results of the start.
  std::optional<storage::Identity> asks_for_leader;  // Set if the start ended to wait for a leader, with this identity.
  std::optional<paxos::Cluster> checks_for;  // Set if the start ended to check for a cluster other than this one.
  std::vector<storage::Damage> damage;
  std::vector<storage::Plan> plans;
};

}  // namespace quorate::sim
