#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/limits.hpp"
#include "zookeeper/replica/common/owners.hpp"
#include "zookeeper/replica/front/common/connection_throttle.hpp"
#include "zookeeper/replica/front/common/read_level.hpp"
#include "zookeeper/replica/front/common/size_limits.hpp"
#include "zookeeper/tree/watches/watch_table.hpp"

namespace quorate::replica {

// An auth packet with this scheme selects the ReadLevel named in its data, and adds no credential. An unknown level
// gets AuthFailed, like an unknown scheme, so that a client that asks for fresh reads never silently gets stale ones.
inline constexpr std::string_view read_level_scheme = "quorate.read";

// An auth packet with this scheme asks to transfer the leadership to the server id in its data, and adds no
// credential. The client gets NoAuth unless it may write /zookeeper/config. A server that does not lead ignores the
// request.
inline constexpr std::string_view lead_scheme = "quorate.lead";

struct FrontConfig {
  std::size_t frame_bytes_max = limits::frame_bytes_default;  // jute.maxbuffer
  std::int32_t min_session_timeout_ms = 6000;
  std::int32_t max_session_timeout_ms = 60000;
  std::int32_t handshake_timeout_ms = 10000;    // nio.sessionlessCnxnTimeout
  std::size_t outgoing_bytes_max = 64U << 20;   // A connection with more unsent output is closed (S-203).
  std::size_t outgoing_bytes_pause = 1U << 20;  // A connection with more unsent output has its requests paused.
  std::size_t pipeline_bytes_max = 32U << 20;   // A connection with more unexecuted input is not read from.
  // globalOutstandingLimit, the limit on requests in flight (protocol 14.6). The default is one full log batch instead
  // of ZooKeeper's 1000, because the limit affects only speed. With 256 connections at pipeline depth 16, the higher
  // default more than doubles the writes per flush.
  std::size_t outstanding_max = limits::batch_entries_max;
  // The limit on the bytes of writes in flight, including their credentials. At the limit, further writes wait, even
  // those of idle connections. This keeps the total below raft::Limits::uncommitted_bytes_max, where writes would be
  // refused. The margin between the two limits leaves space for the ids in each entry.
  std::size_t outstanding_bytes_max = 48U << 20;
  // The minimum size of the write window, which limits the writes in flight of all fronts together (S-210; see
  // WindowBudget). shared_window_bytes applies whenever the cluster has several sessions. If one session writes far
  // less than the others, three measures protect its latency: the byte limit is halved, shared_window_requests applies
  // too, and writes of at least bulk_write_bytes are spaced out.
  std::size_t shared_window_bytes = 2U << 20;
  std::size_t shared_window_requests = 192;
  std::size_t bulk_write_bytes = 64U << 10;
  // The limit on the unsent replies and events of all connections together. Back-pressure grows in stages:
  // - Above the limit, only connections without unsent output are served. Clients that read nothing for 10 s are
  //   closed.
  // - Above twice the limit, writes wait. Clients that need over 10 s to catch up are closed, largest backlog first.
  // - Above four times the limit, only pings and closeSession are served.
  // Also, while output plus buffered input exceed the limit, a socket is read only if it has no complete request
  // buffered.
  std::size_t queued_bytes_max = 256U << 20;
  // Limits on a connection's watches and their path bytes, and on the memory of all watches (S-202). A read that would
  // exceed them fails with SystemError and sets no watch. A setWatches closes the connection instead, because clients
  // ignore its errors.
  tree::WatchLimits watches;
  // Whether the server is set up to verify SASL tokens. If not, every SASL request gets a null token as its reply.
  bool has_sasl = false;
  bool keeps_failed_sasl_clients = false;  // allowSaslFailedClients
  std::string super_digest;                // DigestAuthenticationProvider.superDigest; empty: none.
  bool digest_enabled = true;
  std::string digest_algorithm = "SHA1";  // DigestAuthenticationProvider.digestAlg. It must be available.
  // 32 random bytes from which session passwords are derived. If empty, they are drawn from the front's Prng.
  std::string password_secret;
  std::string local_secret;  // The secret for the passwords of read-only sessions. All fronts of a server share it.
  std::vector<std::string> enforced_schemes;  // enforce.auth.schemes; empty: off.
  // A request that has waited longer than this fails as throttled (-127); 0 disables the check (protocol 14.3).
  std::int64_t throttled_op_wait_ms = 0;
  // Requests of more bytes than this count as large; a negative value disables the check (protocol 14.4).
  std::int64_t large_request_threshold = -1;
  std::size_t large_request_bytes_max = 100U << 20;  // The limit on the large requests in flight, over all connections.
  ConnectionThrottleConfig connection_throttle;
  // With this many writes in flight, every request waits, even those of idle connections; 0 disables it (protocol
  // 14.2).
  std::size_t request_throttle_max = 0;
  // Close a connection if one of its requests has waited longer than the session timeout.
  bool drops_late_requests = false;
  // The limits on the work of one serve(), so that it starves neither the loop's other work nor a thread that waits to
  // change the tree.
  std::size_t requests_a_call = 1U << 14;
  std::size_t mail_a_call = 2048;        // The limit on replies, each of which may need its own send call.
  std::size_t events_a_call = 1U << 16;  // The limit on watch events, which are cheaper because they are only copied.
  // The most connections per take_output() that are told to send only because of watch events. Other such connections
  // wait and accumulate more events, so a storm of events costs few system calls and delays no reply (S-214).
  std::size_t event_sends_a_call = 256;
  // Reads are attached to a write only if their expected replies and the connection's unsent output fit in this size
  //
  std::size_t carried_bytes_max = 4U << 20;
  // The tree's memory limit, copied from ReplicaConfig. Near the limit, the front stops attaching reads to writes,
  // because the reads could fail together with a refused write.
  std::size_t tree_bytes_max = 0;
  bool checks_acls_early = false;  // enableEagerACLCheck (protocol 14.9).
  // Whether the whitelist allows stmk. If not, stmk is refused without waiting for its mask (operations 2.1).
  bool stmk_is_allowed = true;
  // The default for sessions that do not choose a level with a read_level_scheme auth packet.
  ReadLevel read_level = ReadLevel::session;
  // syncLimit in milliseconds. A connection is closed after this long without a leader, or after half of its session
  // timeout if that is shorter.
  std::int32_t sync_limit_ms = 10000;
  // No client is disconnected before the leader has been silent this long, because shorter gaps between heartbeats are
  // normal.
  std::int64_t silence_ms_min = 0;
  // a healthy cluster has elected a leader within this time, so read-only mode does not begin earlier.
  std::int64_t election_ms_max = 0;
  bool serves_read_only = false;  // readonlymode.enabled (protocol 8.7).
  // Whether FrontOutput::history_requests get answered. If false, getChanges fails with Unimplemented (-6).
  bool has_history = false;
  bool keeper_extensions = false;  // keeperExtensions
  std::string keeper_zone = {};    // keeperAvailabilityZone; empty: none.
  SizeLimits sizes = {};
  // The cluster names that the auth scheme `ensemble` accepts (ensembleAuthName). An empty list accepts every name, and
  // nullopt disables the scheme.
  std::optional<std::vector<std::string>> ensemble_names = {};
  Owners owners = {};
  // Only a server of `quorate up` sets this. If it returns true, the connection is closed in place of the reply to a
  // write.
  std::function<bool(SessionId)> loses_reply = {};
};

}  // namespace quorate::replica
