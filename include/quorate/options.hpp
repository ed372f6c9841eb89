#pragma once

// The settings of a client and of a single call.

#include <cstddef>
#include <cstdint>
#include <quorate/sasl.hpp>
#include <quorate/tls.hpp>
#include <quorate/types.hpp>
#include <string>
#include <vector>

namespace quorate::zk {

// How fresh reads are. Apache ZooKeeper knows only `server_default` and answers the others with auth_failed.
enum class ReadLevel : std::uint8_t {
  server_default,  // The server's readLevel, which is `session` unless it was configured.
  session,         // At least everything that this session has seen or written.
  linearizable,    // Everything that had succeeded for anybody before the read was sent.
  lease,           // The same, and cheaper where the cluster has leases switched on.
};

// Such as {"digest", "alice:secret"}.
struct Credential {
  std::string scheme{};
  std::string secret{};

  friend bool operator==(const Credential&, const Credential&) = default;
};

struct CircuitBreakerOptions {
  // The circuit opens after this many failures with no reply in between. A failure is a call that passes its deadline
  // or a connection that breaks under calls. 0 switches the breaker off.
  std::uint32_t failures = 5;
  // The time from opening, or from a failed probe, to the next probe. It is also the probe's timeout.
  Duration probe_interval{1000};
};

struct Options {
  // "host:port,host:port/chroot". The port defaults to 2181, IPv6 addresses stand in brackets, the chroot is optional.
  std::string servers = "127.0.0.1:2181";
  Duration session_timeout{10'000};  // What to ask for. The server decides: see Client::session_timeout().
  Duration call_timeout{10'000};     // For calls that name none.
  Duration connect_timeout{10'000};  // How long Client::connect() waits for the first session.

  std::vector<Credential> credentials{};  // Sent on every connection, before any call.
  // For creates that name none, those of recipes included. If it is empty, a create gets the open ACL, but the znodes
  // of recipes and the parents of create_with_parents() inherit the ACL of their parent.
  Acl default_acl{};
  ReadLevel read_level = ReadLevel::server_default;
  bool allow_read_only = false;  // Accept a server that has no leader, and keep looking for one that has.

  // Watch /zookeeper/config and also use the members that it lists. false: connect only to `servers`, as is needed
  // behind a proxy. Ignored with TLS, because that znode lists only plaintext ports.
  bool follow_config = true;
  // Open a new session when one has expired. Persistent watches are set again; ephemeral znodes are not.
  bool renew_session = false;
  // Move to a randomly chosen server about this often, so that a server that was down gets its share of clients again.
  // No call fails because of a move. 0: never.
  Duration rebalance_interval{0};

  // The pause after every server was tried doubles from the first value to the second, with jitter. It never exceeds
  // a tenth of the session timeout.
  Duration reconnect_delay_min{20};
  Duration reconnect_delay_max{1000};
  CircuitBreakerOptions circuit_breaker{};

  std::size_t max_pending_calls = 65'536;     // Accepted and not completed. Further calls fail with queue_full.
  std::size_t max_pending_bytes = 64U << 20;  // The same for the bytes of requests that wait to be sent.
  std::size_t max_calls_in_flight = 4096;     // Sent and not answered. Further calls wait in the client.
  std::size_t max_queued_events = 65'536;     // Of persistent watches. Further ones become one EventType::resync.
  std::size_t max_request_bytes = 0xFFFFF;    // The servers' jute.maxbuffer. A larger call fails with bad_arguments.
  std::size_t max_reply_bytes = 64U << 20;    // A larger reply is skipped, and its call fails with reply_too_large.

  // Resume this session instead of opening one: see Client::session_id() and Client::session_password().
  std::int64_t session_id = 0;
  std::string session_password{};

  TlsOptions tls{};
  SaslOptions sasl{};

  // Start the timeout of every pending call again whenever an earlier call is answered. A long pipeline then fails only
  // if the server stops answering, and not because it answers slowly, as it does under a cap.
  bool restart_timeouts_on_reply = false;
};

struct CallOptions {
  Duration timeout{0};  // From the call to its result, time without a connection included. 0: Options::call_timeout.
  // Fail with session_expired unless the call is sent in this session; 0: in any. Matters with Options::renew_session.
  std::int64_t session_id = 0;
};

}  // namespace quorate::zk
