#pragma once

// What a start is told, and what it asks of its surroundings.

#include <optional>
#include <string>

#include "host/common/cluster_options.hpp"
#include "host/common/logger.hpp"
#include "host/startup/start_failure.hpp"
#include "node/rescue.hpp"
#include "paxos/founding.hpp"
#include "storage/recovery/decide.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::host {

struct StartOptions {
  const formats::ContentFormat* format = nullptr;
  storage::Paths paths = {};
  storage::WalConfig wal = {};
  NodeId node{};
  bool is_node_free = false;  // The directory's id counts, if it has another one.
  ClusterOptions cluster = {};
  bool reconfig_enabled = false;
  bool begins_anew = false;         // The cluster has removed this directory, and wants another in its place.
  std::string verify_command = {};  // How the operator learns what damage has cost.
  Logger logger = {};
  storage::NeedsSnapshot needs_snapshot = nullptr;
  bool is_library = false;
};

// A server waits in the calls that ask the other servers. The simulator answers them at once, or fails the start as
// stopped and repeats it when it has the answer.
class StartEnvironment {
 public:
  virtual ~StartEnvironment() = default;

  [[nodiscard]] virtual WallTime wall_time() const = 0;
  // For a new directory, with a new incarnation. It names a new cluster if the server runs alone, and otherwise none.
  [[nodiscard]] virtual storage::Identity fresh_identity() = 0;
  // Calls storage::recover() with the application's sink. It may be called again, for the directory that replaces a
  // damaged one. Empty: a stop was asked for meanwhile.
  virtual std::optional<Result<storage::Recovery>> recover(storage::DataDirectory& directory) = 0;
  // Reports each plan before it is carried out, so that the simulator can compare it with a dry run.
  virtual void note_plan(const storage::Plan& /*plan*/) {}
  // Applies `stored` to the state of the last recover(), and passes the result to `write`. Errors: those of
  // `write`; refused if no cluster can start from that state.
  virtual Result<void> rescue(node::StoredLog stored, const node::NewCluster& cluster,
                              const node::WriteFirstSnapshot& write) = 0;

  // Joins or founds a cluster, and records that durably in the directory.
  virtual Started<paxos::Cluster> find_cluster(storage::DataDirectory& directory,
                                               const paxos::FoundingState& state) = 0;
  // For a sole voter that lists others: waits while one of them belongs to another cluster (F-704). Returns whether
  // one belongs to this cluster.
  virtual Started<bool> avoid_second_cluster(storage::DataDirectory& directory, const paxos::Cluster& cluster) = 0;
  // Runs a LeaderSurvey until it succeeds, or its patience ends unless `is_endless`, and returns its result.
  virtual Started<bool> await_leader(const storage::Identity& identity, bool is_endless) = 0;
};

}  // namespace quorate::host
