#include "zookeeper/client/server_link.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"

namespace quorate::client {
namespace {

constexpr zk::Duration attempt_timeout_min{1000};
constexpr zk::Duration attempt_timeout_max{10'000};
constexpr zk::Duration login_wait_max{35'000};  // The server's 30 s, and a margin.
constexpr zk::Duration useful_connection_min{100};
constexpr std::size_t output_compaction_bytes = 256U << 10;

}  // namespace

ServerLink::ServerLink(const zk::Options& options, Prng& prng)
    : prng_(prng),
      hosts_(parse_connect_string(options.servers).value_or(ConnectString{}).endpoints, prng),
      delay_min_(options.reconnect_delay_min),
      delay_max_(options.reconnect_delay_max),
      timeout_(options.session_timeout) {}

bool ServerLink::is_current(ConnectionId connection) const {
  return connection == connection_ && phase_ != Phase::idle && phase_ != Phase::stopped;
}

// A ping is also due if the client keeps sending but receives nothing, because it must know that the server is alive.
MonoTime ServerLink::ping_due() const {
  return after(is_pinging_ ? last_sent_ : std::min(last_sent_, last_heard_), std::max(timeout_ / 3, zk::Duration(1)));
}

// The last third of the timeout is left for reaching another server (protocol 8.2).
MonoTime ServerLink::silence_limit() const {
  return after(last_heard_, timeout_ * 2 / 3);
}

std::optional<std::string> ServerLink::tick(MonoTime now) {
  if (now < next_wakeup()) {
    return std::nullopt;
  }
  if (phase_ == Phase::idle) {
    // The cluster may have moved back to servers of the connect string while this client was cut off. They are not
    // tried earlier, because a removed server may now belong to another cluster, which would report the session as
    // expired.
    if (now >= after(last_heard_, timeout_)) {
      hosts_.recall_given();
    }
    connection_ = ConnectionId{attempts() + 1};
    actions_.push_back({.kind = SessionAction::Kind::connect, .connection = connection_, .endpoint = hosts_.advance()});
    phase_ = Phase::connecting;
    const auto shares = static_cast<zk::Duration::rep>(std::max<std::size_t>(hosts_.all().size(), 2));
    phase_ends_ = after(now, std::clamp(timeout_ / shares, attempt_timeout_min, attempt_timeout_max));
    return std::nullopt;
  }
  if (phase_ != Phase::serving) {
    return phase_ == Phase::connecting ? "the attempt to connect timed out" : "the handshake timed out";
  }
  if (now >= silence_limit()) {
    return "nothing was heard from the server for " + std::to_string(elapsed_us(last_heard_, now) / 1000) + " ms";
  }
  // After a pause of this process, buffered replies do not prove that the session is still alive. It may be about to
  // expire, and its server would still answer, even a sync. Reconnecting makes the leader decide whether it is alive
  // (T-20).
  if (now >= after(last_sent_, timeout_ * 2 / 3)) {
    return "the client was paused and sent nothing for " + std::to_string(elapsed_us(last_sent_, now) / 1000) + " ms";
  }
  wire::append_request_frame(send(now), wire::ServerMessage::xid_of_ping, wire::Opcode::ping, {});
  is_pinging_ = true;
  return std::nullopt;
}

MonoTime ServerLink::next_wakeup() const {
  if (phase_ == Phase::serving) {
    return std::min(ping_due(), silence_limit());
  }
  return phase_ == Phase::stopped ? end_of_time : phase_ends_;
}

// Within a round, the servers are tried without a pause. A random pause before each round keeps clients from
// reconnecting all at once (T-19).
zk::Duration ServerLink::pause_before_next_attempt() {
  const std::size_t servers = hosts_.all().size();
  if (failed_attempts_ % servers != 0) {
    return zk::Duration::zero();
  }
  const std::size_t rounds = std::min<std::size_t>(failed_attempts_ / servers, 16);
  const zk::Duration limit = std::min({delay_min_ * (std::int64_t{1} << rounds), delay_max_, timeout_ / 10});
  return zk::Duration(1 + prng_.between(rounds == 0 ? 0 : limit.count() / 2, limit.count()));
}

void ServerLink::drop(MonoTime now, bool by_driver) {
  if (!is_current(connection_)) {
    return;
  }
  if (!by_driver) {
    actions_.push_back({.kind = SessionAction::Kind::close, .connection = connection_});
  }
  // A very short connection counts as a failure. Otherwise a server that grants the session and disconnects at once
  // would be retried in a tight loop.
  const bool has_served = phase_ == Phase::serving && now >= after(entered_at_, useful_connection_min);
  failed_attempts_ = has_served ? 0 : failed_attempts_ + 1;
  phase_ = Phase::idle;
  phase_ends_ = after(now, pause_before_next_attempt());
  is_pinging_ = false;
  extensions_ = Extensions::unknown;
  output_.clear();
  output_sent_ = 0;
}

void ServerLink::stop() {
  drop(MonoTime{}, false);
  phase_ = Phase::stopped;
}

void ServerLink::enter(Phase phase, MonoTime now) {
  phase_ = phase;
  entered_at_ = now;
  last_heard_ = now;
  gap_.reset();
}

void ServerLink::await_login(MonoTime now) {
  phase_ends_ = after(now, login_wait_max);
}

std::optional<ServerLink::Gap> ServerLink::gap_before(MonoTime now) const {
  const MonoTime covered_until = after(last_sent_, timeout_ / 4);
  if (phase_ == Phase::serving && now > covered_until) {
    return Gap{.covered_until = covered_until, .reported_at = after(now, timeout_ / 8)};
  }
  return gap_ && now < gap_->reported_at ? gap_ : std::nullopt;
}

MonoTime ServerLink::counts_from(MonoTime now) const {
  const std::optional<Gap> gap = gap_before(now);
  return gap ? gap->covered_until : now;
}

std::string& ServerLink::send(MonoTime now) {
  gap_ = gap_before(now);
  last_sent_ = now;
  return output_;
}

void ServerLink::sent(std::size_t bytes) {
  ensure(bytes <= output().size(), "the bytes reported as sent do not exceed the pending output");
  output_sent_ += bytes;
  if (output_sent_ == output_.size() || output_sent_ >= std::max(output_compaction_bytes, output_.size() / 2)) {
    output_.erase(0, std::exchange(output_sent_, 0));
  }
}

std::optional<SessionAction> ServerLink::take_action() {
  if (actions_.empty()) {
    return std::nullopt;
  }
  SessionAction action = std::move(actions_.front());
  actions_.pop_front();
  return action;
}

}  // namespace quorate::client
