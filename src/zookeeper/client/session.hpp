#pragma once

// The client's session as a pure state machine: it chooses servers, shakes hands, pings, matches replies, enforces
// deadlines, keeps watches and runs timers. It has no socket, clock or thread, so the socket driver (runtime.hpp), the
// simulator and the unit tests (testing/testbed.hpp) all run the same code. Calls are made through a Scope (scope.hpp).
//
// A driver repeats these steps:
//   1. It reports what happened: on_connected(), on_bytes(), on_closed().
//   2. It calls tick(). It also does so before it lets other code use the session, so that now() is current.
//   3. It carries out every take_action(), sends output() and reports that with sent().
//   4. It sleeps until something happens or next_wakeup() has come.
// Callbacks run inside steps 1 and 2 and nowhere else. They must not destroy the session or call the driver's methods.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/error.hpp>
#include <quorate/options.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"

namespace quorate::client {

class Scope;
class SessionCore;

struct Endpoint {
  std::string host{};  // A name, or an address without brackets.
  std::uint16_t port = 0;

  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};
// "host:port", with brackets around an IPv6 address.
[[nodiscard]] std::string describe(const Endpoint& endpoint);

// Numbers the connection attempts, from 1. The session ignores the driver's reports about all but the latest attempt.
enum class ConnectionId : std::uint64_t {};

// An action that the driver must carry out. A session has at most one connection, and closes it before it asks for the
// next.
struct SessionAction {
  enum class Kind : std::uint8_t { connect, close };

  Kind kind = Kind::connect;
  ConnectionId connection{};
  Endpoint endpoint{};  // Set only for Kind::connect.
};

// Errors: bad_arguments, naming the option that is wrong.
[[nodiscard]] zk::Result<void> check_options(const zk::Options& options);

// Stands for "never". Any timeout can still be added to it without overflow.
inline constexpr MonoTime end_of_time{std::int64_t{1} << 62};

// `duration` after `start`. zk::forever gives end_of_time, and a negative duration gives `start`.
[[nodiscard]] MonoTime after(MonoTime start, zk::Duration duration);

// When a call that starts at `now` times out.
[[nodiscard]] MonoTime deadline_of(const zk::CallOptions& call, const zk::Options& options, MonoTime now);

class Session {
 public:
  // The options have passed check_options(). The first tick() asks for a connection.
  Session(const zk::Options& options, Prng prng, MonoTime now);
  // Pending callbacks are destroyed without being run. A Scope may be destroyed later, but not used.
  ~Session();

  // ---- Methods for recipes.

  [[nodiscard]] zk::State state() const;
  [[nodiscard]] bool is_connected() const { return state() == zk::State::connected; }
  // Whether the session has ended permanently: closed, auth_failed, or expired without Options::renew_session.
  [[nodiscard]] bool has_ended() const;
  [[nodiscard]] std::int64_t id() const;  // 0 before the first session, and from an expiry to the next session.
  [[nodiscard]] const std::string& password() const;
  // The highest zxid in any reply so far. In the callback of a write, it is the zxid of that write.
  [[nodiscard]] Zxid last_zxid() const;
  // The timeout that a server last granted (T-23), or the requested one until then.
  [[nodiscard]] zk::Duration timeout() const;
  [[nodiscard]] MonoTime now() const;         // The time that the driver last reported.
  [[nodiscard]] MonoTime last_heard() const;  // When a server last sent anything, or accepted a connection.
  [[nodiscard]] Prng& prng();
  [[nodiscard]] zk::Duration jitter(zk::Duration limit);  // Uniform between half of `limit` and all of it.
  [[nodiscard]] const zk::Options& options() const;
  [[nodiscard]] zk::Statistics statistics() const;
  // A scope that lives as long as the session, for work that must outlive its object, such as clean-up (T-03).
  [[nodiscard]] Scope& background();
  // Whether a server has refused to give a new znode its parent's ACL, so that the session has to read it.
  [[nodiscard]] bool reads_parent_acls() const { return reads_parent_acls_; }
  void start_reading_parent_acls() { reads_parent_acls_ = true; }

  // Drops the connection and resumes the session at the next server. Pending calls fail with connection_loss.
  void reconnect(std::string_view reason);
  // Moves to a randomly chosen server once the calls in flight are answered. No call fails.
  void rebalance();
  // Like rebalance(), but moves to the next server in the list.
  void move_on();
  // Sends closeSession after the pending calls. The state becomes `closed` when the reply arrives, when the connection
  // breaks, or after two seconds. Without a connection, it becomes `closed` at the next tick().
  void close();

  // ---- Methods for the driver.

  void tick(MonoTime now);
  void on_connected(ConnectionId connection, MonoTime now);
  void on_bytes(ConnectionId connection, ByteView bytes, MonoTime now);  // The bytes may arrive in pieces of any size.
  // The attempt failed or the connection ended. No `close` action follows for it.
  void on_closed(ConnectionId connection, std::string_view reason, MonoTime now);
  [[nodiscard]] std::optional<SessionAction> take_action();
  // Bytes for the latest connection; empty until on_connected(). Valid until the next call of a non-const method.
  [[nodiscard]] ByteView output() const;
  void sent(std::size_t bytes);
  // When tick() is due; now() or earlier if there is work. Any use of the session may change it.
  [[nodiscard]] MonoTime next_wakeup() const;

  // Only Scope and zk::Client use the core directly.
  [[nodiscard]] SessionCore& core() { return *core_; }

 private:
  std::shared_ptr<SessionCore> core_;
  std::unique_ptr<Scope> background_;
  bool reads_parent_acls_ = false;
};

}  // namespace quorate::client
