#pragma once

// The surroundings of one start of a simulated machine, for the production host::open_data(). The questions to the
// other servers have the answers that are set beforehand, because nothing can wait here. A start that lacks an answer
// ends, and is repeated once a StageProcess has found it.

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "host/startup/start_options.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::sim {

inline constexpr paxos::ClusterId simulated_cluster{.high = 7, .low = 8};
inline const storage::Paths machine_paths{.data = "data", .log = "datalog"};

// The cluster whose founders are the voters of `founding`.
[[nodiscard]] paxos::Cluster cluster_of(const raft::Configuration& founding);
// Writes to an empty disk what `quorate restore` leaves there, but for the snapshot. `identity` names the cluster that
// the backup is to become.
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
  std::optional<paxos::Cluster> cluster;        // Empty: the bootstrap protocol has to find it.
  std::function<formats::SnapshotSink()> sink;  // Of an empty state.
  std::function<Result<void>(node::StoredLog&&, const node::NewCluster&, const node::WriteFirstSnapshot&)> rescue_state;
  std::optional<bool> has_found_member = false;  // It is empty if a host::SecondClusterCheck has to find that out.
  bool has_found_leader = false;                 // A LeaderSurvey has succeeded since the start before.

  // What the start has done.
  std::optional<storage::Identity> asks_for_leader;  // As this server, and has ended for lack of an answer.
  std::optional<paxos::Cluster> checks_for;          // It has ended to check for a second cluster beside this one.
  std::vector<storage::Damage> damage;
  std::vector<storage::Plan> plans;
};

}  // namespace quorate::sim
