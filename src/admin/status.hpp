#pragma once

// What the four-letter words and the metrics show, as plain values that the server gathers from its fronts, its replica
// and its storage.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/histogram.hpp"
#include "base/ids.hpp"
#include "formats/server_line.hpp"
#include "host/common/host_stats.hpp"
#include "node/common/node_types.hpp"
#include "replica/common/replica_stats.hpp"
#include "replica/front/common/front_stats.hpp"
#include "tree/common/high_counter.hpp"

namespace quorate::admin {

enum class Role : std::uint8_t { standalone, leader, follower, observer, read_only };
// As in `Mode:` and zk_server_state.
[[nodiscard]] std::string_view describe(Role role);

// Latencies since start or `srst`, in microseconds; shown in milliseconds.
struct LatencyStatus {
  std::uint64_t count = 0;
  std::uint64_t sum_us = 0;
  std::uint64_t minimum_us = 0;
  std::uint64_t maximum_us = 0;
};

// Bytes; -1: none yet.
struct SizeStatus {
  std::int64_t last = -1;
  std::int64_t minimum = -1;
  std::int64_t maximum = -1;
};

// Of a leader only (operations 2.9).
struct LeaderStatus {
  std::uint64_t synced_followers = 0;
  std::uint64_t synced_non_voting_followers = 0;
  std::uint64_t synced_observers = 0;
  std::uint64_t learners = 0;
  std::uint64_t pending_syncs = 0;
  std::uint64_t uptime_ms = 0;  // As the leader.
  SizeStatus proposal_sizes{};
  struct Lag {
    NodeId server{};
    std::uint64_t entries = 0;  // Of the leader's log, which that member is not known to have on its disk.
    Index match{};              // matchIndex and nextIndex of the Raft paper.
    Index next{};
    Zxid zxid{};  // Of `match`.
    bool is_connected = false;
    // Only of a connected observer.
    WallTime established{};
    std::uint64_t queued_bytes = 0;
    std::uint64_t packets_received = 0;
    std::uint64_t packets_sent = 0;
    std::uint64_t requests = 0;
  };
  std::vector<Lag> lags = {};  // Of all other members, connected or not.
};

// Of a member of an ensemble.
struct EnsembleStatus {
  std::string peer_state;         // "leading - broadcast" and so on.
  std::uint64_t quorum_size = 0;  // Voters configured.
  std::optional<LeaderStatus> leader;
  NodeId own_id{};
  NodeId leader_id{};            // NodeId{}: none is known.
  std::string repair_wait = {};  // See host::RepairStats::wait.
};

// See replica::Degradation. The texts are literals.
struct DegradationStatus {
  static constexpr int read_only = 2;
  int level = 0;  // 0 is normal, 3 is drained.
  std::string_view name = "normal";
  std::string_view reason = {};
  std::string_view forced_name = "normal";  // The level that an operator has set.
};
// "read-only (the log's disk is full)", or "normal".
[[nodiscard]] std::string describe(const DegradationStatus& degradation);

// When the first certificate of each store expires, in seconds since 1970. nullopt: there is no such store.
struct CertificateExpiry {
  std::optional<std::int64_t> key_store;
  std::optional<std::int64_t> trust_store;
};

struct HistoryStatus {
  std::uint64_t bytes = 0;
  std::uint64_t gaps = 0;
  std::int64_t oldest_zxid = 0;
  std::int64_t oldest_time_ms = 0;
};

// Of a server with migration.source. Only the leader knows the link and the lag.
struct MigrationStatus {
  struct Leader {
    bool is_linked = false;
    std::int64_t lag_transactions = 0;
    std::int64_t lag_ms = 0;
    std::uint64_t sealers_ready = 0;
    bool has_seen_zookeeper = false;  // An old server has led since the switch.
  };
  std::uint64_t phase = 0;  // wire::MigrationPhase
  std::int64_t zxid = 0;
  bool is_blocked = false;       // By a wrong digest, or by data that Quorate cannot hold.
  std::int64_t verified_ms = 0;  // The time of the last comparison; 0: there has been none.
  bool has_differences = false;  // In that comparison.
  std::optional<Leader> leader = {};
};

// Where time goes and what happened since the start; `srst` does not touch them (operations 4.1). The records of the
// server's parts are copied whole, so a new counter in one of them needs only its line in metrics.cpp.
struct Metrics {
  replica::FrontStats clients;  // The sum over all fronts.
  replica::ReplicaStats replica;
  node::NodeStats node;
  host::LogStats log;
  host::SnapshotStats snapshots;
  host::RepairStats repairs;
  host::PeerPortStats peers;

  Histogram startup_us;                // The whole start: snapshot and log.
  Histogram startup_snapshot_load_us;  // One value a start, here and below.
  Histogram startup_log_load_us;
  Histogram startup_entries_loaded;

  std::uint64_t commits = 0;
  std::uint64_t snapshots_sent = 0;
  std::uint64_t connections_rejected = 0;  // Over a limit.
  std::uint64_t tls_handshakes_outstanding = 0;
  std::uint64_t tls_handshakes_failed = 0;
  std::uint64_t tls_handshakes_over_limit = 0;
  std::uint64_t plaintext_remote_connections = 0;  // Both counted only where TLS is configured.
  std::uint64_t plaintext_local_connections = 0;
  CertificateExpiry client_certificates;  // Of ssl.*,
  CertificateExpiry quorum_certificates;  // and of ssl.quorum.*.
  std::uint64_t certificate_reloads = 0;
  std::uint64_t certificate_reloads_failed = 0;
  std::optional<HistoryStatus> history;  // Unless history.enabled is false.
  std::optional<MigrationStatus> migration;
  bool is_disk_full = false;  // Writes are refused until there is space again.
  std::uint64_t high_counter_count = 0;
  std::vector<tree::HighCounter> high_counters;  // The highest first. Anybody may see the paths of the visible ones.
};

struct MemoryStatus {
  std::uint64_t resident_bytes = 0;
  std::uint64_t tree_bytes = 0;
  std::uint64_t tree_live_bytes = 0;   // What the budget counts; the rest is kept for what comes.
  std::uint64_t tree_limit_bytes = 0;  // The budget; 0: none.
  std::uint64_t log_bytes = 0;         // The log's tail that is kept in memory.
  std::uint64_t watch_bytes = 0;
};

struct ServerStatus {
  std::string version;     // From version_text().
  std::string cluster_id;  // In hexadecimal.
  bool serving = true;     // False: no leader is known.
  bool read_only_mode = false;
  Role role = Role::standalone;
  LatencyStatus latency;
  std::uint64_t packets_received = 0;
  std::uint64_t packets_sent = 0;
  std::uint64_t connections = 0;  // The asking one included.
  std::uint64_t outstanding = 0;
  Zxid last_zxid{};
  Term term{};
  Index log_last{};  // R-906, as are the next three.
  Index log_durable{};
  Index log_commit{};
  Index log_applied{};
  std::uint32_t feature_level = 0;
  std::uint64_t znodes = 0;         // The root counted once; what is shown is one more (operations 2.4).
  std::uint64_t ephemerals = 0;
  std::uint64_t watches = 0;  // Both registries.
  std::uint64_t data_bytes = 0;
  std::uint64_t sessions = 0;
  std::uint64_t open_files = 0;
  std::uint64_t files_max = 0;
  std::uint64_t uptime_ms = 0;
  SizeStatus response_sizes;
  double connection_drop_probability = 0;
  std::int64_t trace_mask = 306;
  MemoryStatus memory;
  std::optional<EnsembleStatus> ensemble;
  DegradationStatus degradation;

  [[nodiscard]] bool refuses_writes() const {
    return read_only_mode || degradation.level >= DegradationStatus::read_only;
  }
};

// One connection of the port that was asked (operations 2.6).
struct ConnectionStatus {
  struct Session {
    SessionId id{};
    std::string_view last_operation = "NA";  // wire::OpcodeInfo::short_name
    WallTime established{};
    std::int32_t timeout_ms = 0;
    std::int64_t last_xid = -1;    // Negative: not shown.
    Zxid last_zxid{-1};            // Last sent to the client.
    std::int64_t response_ms = 0;  // Time of the last response, of a monotonic clock.
    std::uint64_t last_latency_us = 0;
    LatencyStatus latency;
  };
  std::string peer;  // "10.0.0.21:46020"
  bool reading = true;
  bool writing = false;
  std::uint64_t queued = 0;
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  std::optional<Session> session;
  WallTime expires{};  // When silence would close it; for `dump`.
  WallTime opened{};
  bool is_secure = false;
};

// The configuration in force (operations 2.5).
struct ConfigurationStatus {
  struct Ensemble {
    std::int64_t init_limit = 0;
    std::int64_t sync_limit = 0;
    std::int64_t election_port = -1;
    std::int64_t quorum_port = -1;
    bool observer = false;
    std::string membership;  // The server lines and `version=`, without a newline at the end.
  };
  std::int64_t client_port = -1;
  std::int64_t secure_client_port = -1;
  std::uint16_t admin_port = 0;  // 0: it is not open.
  bool is_admin_https = false;   // It accepts nothing else.
  std::string data_directory;
  std::string log_directory;
  std::int64_t tick_ms = 0;
  std::int64_t connections_per_address_max = 0;
  std::int64_t min_session_timeout_ms = 0;
  std::int64_t max_session_timeout_ms = 0;
  std::int64_t listen_backlog = -1;
  NodeId server{};
  std::optional<Ensemble> ensemble;
};

struct DirectoryStatus {
  std::uint64_t data_bytes = 0;
  std::uint64_t log_bytes = 0;
  Zxid snapshot_zxid{-1};              // Of the newest snapshot; both -1 if there is none.
  std::int64_t snapshot_seconds = -1;  // Since 1970.
};

struct EnvironmentStatus {
  std::string host_name;
  std::string os_name;
  std::string os_arch;
  std::string os_version;
  std::string user_name;
  std::string user_home;
  std::string user_directory;
  std::uint64_t memory_free_bytes = 0;
  std::uint64_t memory_max_bytes = 0;
  std::uint64_t memory_total_bytes = 0;
};

struct SessionStatus {
  SessionId id{};
  std::int32_t timeout_ms = 0;
  std::optional<WallTime> expires;  // Known to the leader alone.
};

struct EphemeralStatus {
  SessionId owner{};
  std::string path;
};

struct WatchSummary {
  std::uint64_t watchers = 0;
  std::uint64_t paths = 0;
  std::uint64_t watches = 0;  // All three: the data registry only (operations 2.8).
};

struct WatchStatus {
  SessionId session{};
  std::string path;
};

struct DigestStatus {
  Zxid zxid{};
  std::uint64_t digest = 0;
};

// What was counted but not gathered, because a budget was spent.
struct Omitted {
  bool connections = false;
  bool sessions = false;
  bool ephemerals = false;
  bool watches = false;
};

// Everything a word may show. Whoever answers fills what parts_of(word) names.
struct Snapshot {
  ServerStatus server;
  std::unique_ptr<const Metrics> metrics;  // Large; null: not gathered.
  std::vector<ConnectionStatus> connections;
  std::vector<SessionStatus> sessions;
  std::vector<EphemeralStatus> ephemerals;
  WatchSummary watch_summary;
  std::vector<WatchStatus> watches;
  std::vector<DigestStatus> digests;  // Oldest first.
  ConfigurationStatus configuration;
  DirectoryStatus directories;
  EnvironmentStatus environment;
  std::vector<formats::ServerLine> members;
  Omitted omitted;
};

// Bounds what is gathered for one answer (S-112): the gatherer asks before each row and stops at the first refusal.
class GatherBudget {
 public:
  static constexpr std::size_t rows_default = 10'000;
  static constexpr std::size_t bytes_default = std::size_t{1} << 20;

  explicit GatherBudget(std::size_t rows = rows_default, std::size_t bytes = bytes_default)
      : rows_(rows), bytes_(bytes) {}
  // `bytes`: of the row's texts. False once anything was refused.
  [[nodiscard]] bool spend(std::size_t bytes);
  [[nodiscard]] bool is_spent() const { return spent_; }

 private:
  std::size_t rows_;
  std::size_t bytes_;
  bool spent_ = false;
};

// "3.9.0-quorate-<version>-<build>, built on <date>": a number that tools compare, then the product (operations 2.11).
[[nodiscard]] std::string version_text(std::string_view version, std::string_view build, std::string_view built_on);

}  // namespace quorate::admin
