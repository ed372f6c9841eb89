#pragma once

// Manages the session's connection to its current server. It decides which server to try next and when, buffers
// outgoing bytes, sends pings and detects a silent server. It knows nothing about individual calls.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "support/base/prng.hpp"
#include "zookeeper/client/hosts.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::client {

class ServerLink {
 public:
  enum class Phase : std::uint8_t {
    idle,            // Waiting for the next attempt.
    connecting,      // The driver was asked to connect.
    handshake,       // The connect request is on its way.
    authenticating,  // The session is granted, and the credentials are on their way.
    serving,
    stopped,  // No further attempt will be made.
  };

  // Which Quorate-only requests the current server supports.
  enum class Extensions : std::uint8_t { unknown, asked, present, absent };

  ServerLink(const zk::Options& options, Prng& prng);

  // Starts a connection attempt or sends a ping if one is due. Returns a reason if the connection must be dropped.
  [[nodiscard]] std::optional<std::string> tick(MonoTime now);
  [[nodiscard]] MonoTime next_wakeup() const;
  // Ends the connection or attempt, and schedules the next attempt. `by_driver` means that the driver has already
  // closed the socket.
  void drop(MonoTime now, bool by_driver);
  void stop();
  // Resets the backoff. Called before the client switches servers voluntarily.
  void forget_failures() { failed_attempts_ = 0; }

  void enter(Phase phase, MonoTime now);
  // Extends the current attempt to connect by the longest time for which a server delays a password login.
  void await_login(MonoTime now);
  void set_timeout(zk::Duration timeout) { timeout_ = timeout; }
  void heard(MonoTime now) { last_heard_ = now; }
  void heard_ping() { is_pinging_ = false; }
  // Returns the time from which a lock holder may count its deadline if a sync sent now is answered (G-2). This is
  // normally `now`, but it is earlier just after an idle period. A follower answers at once and reports the session's
  // activity to the leader later. If it is partitioned in between, the leader knows only of the request before the idle
  // period.
  [[nodiscard]] MonoTime counts_from(MonoTime now) const;
  // The buffer to append a frame to.
  std::string& send(MonoTime now);
  [[nodiscard]] ByteView output() const { return ByteView(output_).substr(output_sent_); }
  void sent(std::size_t bytes);
  [[nodiscard]] std::optional<SessionAction> take_action();

  [[nodiscard]] Phase phase() const { return phase_; }
  [[nodiscard]] bool is_current(ConnectionId connection) const;
  [[nodiscard]] bool has_tried_all() const { return failed_attempts_ >= hosts_.all().size(); }
  [[nodiscard]] zk::Duration timeout() const { return timeout_; }
  [[nodiscard]] MonoTime last_heard() const { return last_heard_; }
  [[nodiscard]] std::uint64_t attempts() const { return std::to_underlying(connection_); }
  [[nodiscard]] Extensions extensions() const { return extensions_; }
  void set_extensions(Extensions extensions) { extensions_ = extensions; }
  [[nodiscard]] HostList& hosts() { return hosts_; }
  [[nodiscard]] const HostList& hosts() const { return hosts_; }

 private:
  struct Gap {
    MonoTime covered_until{};  // The latest start of a deadline that the last request before the idle period justifies.
    // By this time the server has reported the first request after the idle period to the leader.
    MonoTime reported_at{};
  };

  [[nodiscard]] std::optional<Gap> gap_before(MonoTime now) const;
  [[nodiscard]] MonoTime ping_due() const;
  [[nodiscard]] MonoTime silence_limit() const;
  [[nodiscard]] zk::Duration pause_before_next_attempt();

  Prng& prng_;
  HostList hosts_;
  zk::Duration delay_min_;
  zk::Duration delay_max_;
  zk::Duration timeout_;

  Phase phase_ = Phase::idle;
  ConnectionId connection_{};
  MonoTime phase_ends_{};  // When idle, the time of the next attempt. During an attempt, its deadline.
  std::size_t failed_attempts_ = 0;
  MonoTime entered_at_{};  // When the current phase began.
  MonoTime last_sent_{};
  std::optional<Gap> gap_;
  MonoTime last_heard_{};
  bool is_pinging_ = false;
  Extensions extensions_ = Extensions::unknown;

  std::string output_;
  std::size_t output_sent_ = 0;
  std::deque<SessionAction> actions_;
};

}  // namespace quorate::client
