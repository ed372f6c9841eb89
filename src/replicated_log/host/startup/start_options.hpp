#pragma once

// The options of a start, and the interface through which it reaches the clock, the application and the other servers.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/host/common/logger.hpp"
#include "replicated_log/host/startup/start_failure.hpp"
#include "replicated_log/node/rescue.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/opening/decide.hpp"
#include "replicated_log/storage/opening/inspect.hpp"

namespace quorate::host {

struct StartOptions {
  const formats::ContentFormat* format = nullptr;
  storage::Paths paths = {};
  storage::WalConfig wal = {};
  NodeId node{};
  bool is_node_free = false;  // If the directory has another server id than `node`, that id is used.
  ClusterOptions cluster = {};
  bool reconfig_enabled = false;
  bool begins_anew = false;         // The cluster has removed this directory, so the server must rejoin empty.
  std::string verify_command = {};  // The command that messages recommend for a report on damage.
  Logger logger = {};
  storage::NeedsSnapshot needs_snapshot = nullptr;
  bool is_library = false;
  // The next two fields are used for the server's report. `read_journal` finds out how far the journal reaches
  // beyond the log's `end`.
  std::string config_file = {};
  formats::JournalReach (*read_journal)(const storage::DataDirectory& directory, const formats::DataEnd& end) = nullptr;
  // If set, it is called just before the log is opened. `last_run` is the start counter of the latest start that has
  // opened the log, so the application can tell whether that start has kept its files up to date.
  std::function<void(const storage::DataDirectory& directory, std::uint64_t last_run)> before_log = nullptr;
};

// What becomes of a directory under another server number.
enum class CopyFate : std::uint8_t { set_aside, starts_cluster };

// In a real server, the methods that ask other servers block. The simulator cannot block, so it either answers at once,
// or fails the start as `stopped` and repeats it when it has the answer.
class StartEnvironment {
 public:
  virtual ~StartEnvironment() = default;

  [[nodiscard]] virtual WallTime wall_time() const = 0;
  // Returns the identity for a new directory, with a new incarnation. A standalone server also gets a new cluster id.
  // For other servers the cluster id is 0.
  [[nodiscard]] virtual storage::Identity fresh_identity() = 0;
  // Calls storage::recover() with the application's sink. It may be called again, for the directory that replaces a
  // damaged one. Returns nothing if a shutdown was requested meanwhile.
  virtual std::optional<Result<storage::Recovery>> recover(storage::DataDirectory& directory) = 0;
  // Reports each plan before it is carried out, so that the simulator can compare it with a dry run.
  virtual void note_plan(const storage::Plan& /*plan*/) {}
  // Reports that the directory has become empty. A failure ends the start, so that the caller can repeat the
  // checks that it makes of an empty directory.
  virtual Started<void> on_emptied() { return {}; }
  // Applies `stored` to the state of the last recover(), and passes the result to `write`. Errors: those of
  // `write`; refused if no cluster can start from that state.
  virtual Result<void> rescue(node::StoredLog stored, const node::NewCluster& cluster,
                              const node::WriteFirstSnapshot& write) = 0;

  // Joins or bootstraps a cluster, and records that durably in the directory.
  virtual Started<paxos::Cluster> find_cluster(storage::DataDirectory& directory,
                                               const paxos::FoundingState& state) = 0;
  // Waits as long as any listed server belongs to another cluster (F-704). Returns whether any of them belongs to
  // `cluster`. It is called for a sole voter that lists other servers.
  virtual Started<bool> avoid_second_cluster(storage::DataDirectory& directory, const paxos::Cluster& cluster) = 0;
  // Runs a LeaderSurvey, and returns true once it succeeds. Returns false after a timeout, unless `is_endless` is set.
  virtual Started<bool> await_leader(const storage::Identity& identity, bool is_endless) = 0;
  // Waits until the fate of the copy with this identity is decided.
  virtual Started<CopyFate> settle_copy(const storage::Identity& identity) = 0;
};

}  // namespace quorate::host
