#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.hpp"
#include "replica/front/common/connection_throttle.hpp"
#include "replica/front/common/read_level.hpp"
#include "replica/front/common/size_limits.hpp"
#include "tree/watches/watch_table.hpp"

namespace quorate::replica {

// Its data is a level's name; it adds no credential. An unknown level is answered as an unknown scheme is, with -115:
// a program that asks for fresh reads must not get others unnoticed.
inline constexpr std::string_view read_level_scheme = "quorate.read";

// Its data is a server's number: leadership is to move there. Only for who may write /zookeeper/config; others
// get -102. Adds no credential. Who does not lead ignores it.
inline constexpr std::string_view lead_scheme = "quorate.lead";

struct FrontConfig {
  std::size_t frame_bytes_max = limits::frame_bytes_default;  // jute.maxbuffer
  std::int32_t min_session_timeout_ms = 6000;
  std::int32_t max_session_timeout_ms = 60000;
  std::int32_t handshake_timeout_ms = 10000;    // nio.sessionlessCnxnTimeout
  std::size_t outgoing_bytes_max = 64U << 20;   // Slow readers are closed beyond it (S-203).
  std::size_t outgoing_bytes_pause = 1U << 20;  // Beyond it no further request of the connection is served.
  std::size_t pipeline_bytes_max = 32U << 20;   // Received and not yet executed, a connection; beyond: no reading.
  // globalOutstandingLimit (protocol 14.6): invisible but for speed, so it is what one batch may hold, and not
  // ZooKeeper's 1000: at 256 connections of depth 16 that more than doubles the writes that share a flush.
  std::size_t outstanding_max = limits::batch_entries_max;
  // Bytes of writes under way: beyond it further writes wait, those of quiet connections too, because above
  // raft::Limits::uncommitted_bytes_max they would be refused. With their credentials, which every entry carries; the
  // rest is room for ids.
  std::size_t outstanding_bytes_max = 48U << 20;
  // While the cluster has several sessions, the writes in flight have at most so many bytes. While one of them writes
  // far less than the others, they have half as many, their number is limited too, and those of at least
  // bulk_write_bytes are spaced out (S-210). These are the floor of one window for all fronts (WindowBudget).
  std::size_t shared_window_bytes = 2U << 20;
  std::size_t shared_window_requests = 192;
  std::size_t bulk_write_bytes = 64U << 10;
  // Replies and events that wait, of all connections. Beyond it only those are served of which nothing waits, and
  // whoever takes nothing for 10 s is closed; beyond twice as much no writes are, and whoever would need another 10 s
  // at its pace is closed, the most behind first; beyond four times as much nothing but pings is served. With the
  // requests that wait: beyond it only those are read from of which none does.
  std::size_t queued_bytes_max = 256U << 20;
  // Watches (S-202): a connection's, their paths' bytes, and the memory of all. Beyond: -1, no watch, no result; a
  // setWatches closes the connection, because clients take its failure for success.
  tree::WatchLimits watches;
  bool has_sasl = false;  // The shell answers the SASL tokens of the output. Otherwise every token gets a null one.
  bool keeps_failed_sasl_clients = false;  // allowSaslFailedClients
  std::string super_digest;                // DigestAuthenticationProvider.superDigest; empty: none.
  bool digest_enabled = true;
  std::string digest_algorithm = "SHA1";  // DigestAuthenticationProvider.digestAlg; one that is there.
  std::string
      password_secret;  // 32 bytes of true chance from which passwords are made; empty: drawn from the Prng.
  std::string local_secret;  // The same, of sessions that all fronts of a server know without a leader.
  std::vector<std::string> enforced_schemes;         // enforce.auth.schemes; empty: off.
  std::int64_t throttled_op_wait_ms = 0;             // A request that waited longer gets -127; 0: off (protocol 14.3).
  std::int64_t large_request_threshold = -1;         // Frames above it are large; negative: off (protocol 14.4).
  std::size_t large_request_bytes_max = 100U << 20;  // Large ones under way, all connections together.
  ConnectionThrottleConfig connection_throttle;
  // Writes under way beyond which every request waits, those of quiet connections too; 0: off (protocol 14.2).
  std::size_t request_throttle_max = 0;
  bool drops_late_requests = false;  // Those that waited longer than their session's timeout; with the connection.
  // What one call of serve() does at most: the shell's other work must not starve, nor who waits to change the tree.
  std::size_t requests_a_call = 1U << 14;
  std::size_t mail_a_call = 2048;        // Replies: each may be for another connection, and a send of its own.
  std::size_t events_a_call = 1U << 16;  // Watch events, which are only copied.
  // One output names at most so many connections that have only events to send. The others collect more meanwhile, so
  // a storm of events costs few system calls and delays no reply (S-214).
  std::size_t event_sends_a_call = 256;
  // A connection's unsent output and the likely replies to its carried reads have at most so many bytes.
  std::size_t carried_bytes_max = 4U << 20;
  std::size_t tree_bytes_max = 0;  // ReplicaConfig's. A write that it may refuse carries no reads.
  bool checks_acls_early = false;  // enableEagerACLCheck (protocol 14.9).
  bool stmk_is_allowed = true;     // By the whitelist; if not, it is refused without its mask (operations 2.1).
  // Of sessions that do not choose one themselves, by an auth packet of scheme read_level_scheme.
  ReadLevel read_level = ReadLevel::session;
  // syncLimit ticks, in ms. A connection is closed when there was no leader for so long, or for half of its
  // session's timeout.
  std::int32_t sync_limit_ms = 10000;
  // a shorter silence is normal between heartbeats, and disconnects nobody.
  std::int64_t silence_ms_min = 0;
  // a healthy cluster has elected a leader within this time, so read-only mode does not begin earlier.
  std::int64_t election_ms_max = 0;
  bool serves_read_only = false;   // readonlymode.enabled (protocol 8.7).
  bool has_history = false;        // The shell answers FrontOutput::history_requests. Otherwise getChanges gets -6.
  bool keeper_extensions = false;  // keeperExtensions
  std::string keeper_zone = {};    // keeperAvailabilityZone; empty: none.
  SizeLimits sizes = {};
  // The names that the auth scheme `ensemble` accepts (ensembleAuthName). Empty: every name. Unset: no such scheme.
  std::optional<std::vector<std::string>> ensemble_names = {};
};

}  // namespace quorate::replica
