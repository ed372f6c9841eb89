#include "zookeeper/client/session.hpp"

#include <algorithm>
#include <limits>

#include "support/base/limits.hpp"
#include "zookeeper/client/scope.hpp"
#include "zookeeper/client/session_core.hpp"

namespace quorate::client {

zk::Result<void> check_options(const zk::Options& options) {
  if (const auto parsed = parse_connect_string(options.servers); !parsed) {
    return std::unexpected(parsed.error());
  }
  constexpr zk::Duration zero{0};
  constexpr zk::Duration longest{std::numeric_limits<std::int32_t>::max()};
  constexpr std::size_t frame_min = 1024;
  constexpr std::size_t frame_max = std::numeric_limits<std::int32_t>::max();
  const std::pair<bool, const char*> rules[] = {
      {options.session_timeout > zero && options.session_timeout <= longest,
       "session_timeout must be from 1 to 2147483647 ms"},
      {options.call_timeout > zero && options.connect_timeout > zero,
       "call_timeout and connect_timeout must be positive"},
      {options.rebalance_interval >= zero && options.rebalance_interval <= longest,
       "rebalance_interval must be from 0 to 2147483647 ms"},
      {options.reconnect_delay_min > zero && options.reconnect_delay_min <= options.reconnect_delay_max &&
           options.reconnect_delay_max <= longest,
       "reconnect_delay_min must be positive and at most reconnect_delay_max, which is at most 2147483647 ms"},
      {options.circuit_breaker.probe_interval > zero, "circuit_breaker.probe_interval must be positive"},
      {options.max_pending_calls > 0 && options.max_pending_bytes > 0 && options.max_calls_in_flight > 0 &&
           options.max_queued_events > 0,
       "max_pending_calls, max_pending_bytes, max_calls_in_flight and max_queued_events must be positive"},
      {std::min(options.max_request_bytes, options.max_reply_bytes) >= frame_min &&
           std::max(options.max_request_bytes, options.max_reply_bytes) <= frame_max,
       "max_request_bytes and max_reply_bytes must be from 1024 to 2147483647"},
      {options.sasl.mechanism != zk::SaslOptions::Mechanism::digest_md5 ||
           (!options.sasl.user.empty() && !options.sasl.password.empty()),
       "SASL with DIGEST-MD5 needs a user and a password"},
      {options.sasl.mechanism != zk::SaslOptions::Mechanism::none ||
           (options.sasl.user.empty() && options.sasl.principal.empty() && options.sasl.keytab.empty()),
       "sasl.mechanism must be set along with SASL credentials"},
      {options.session_password.size() == (options.session_id == 0 ? 0 : limits::password_bytes),
       "session_id and a session_password of 16 bytes must be given together"},
  };
  for (const auto& [holds, rule] : rules) {
    if (!holds) {
      return zk::error(zk::Code::bad_arguments, rule);
    }
  }
  return {};
}

MonoTime after(MonoTime start, zk::Duration duration) {
  if (duration.count() >= elapsed_us(start, end_of_time) / 1000) {
    return end_of_time;
  }
  return after_ms(start, std::max<std::int64_t>(duration.count(), 0));
}

MonoTime deadline_of(const zk::CallOptions& call, const zk::Options& options, MonoTime now) {
  return after(now, call.timeout == zk::Duration::zero() ? options.call_timeout : call.timeout);
}

Session::Session(const zk::Options& options, Prng prng, MonoTime now)
    : core_(std::make_shared<SessionCore>(options, prng, now)), background_(std::make_unique<Scope>(*this)) {}

Session::~Session() {
  core_->abandon();
}

zk::State Session::state() const {
  return core_->last_change().state;
}

bool Session::has_ended() const {
  return core_->has_ended();
}

std::int64_t Session::id() const {
  return core_->id();
}

const std::string& Session::password() const {
  return core_->password();
}

Zxid Session::last_zxid() const {
  return core_->last_zxid();
}

zk::Duration Session::timeout() const {
  return core_->link().timeout();
}

MonoTime Session::last_heard() const {
  return core_->link().last_heard();
}

MonoTime Session::now() const {
  return core_->now();
}

Prng& Session::prng() {
  return core_->prng();
}

zk::Duration Session::jitter(zk::Duration limit) {
  return core_->jitter(limit);
}

const zk::Options& Session::options() const {
  return core_->options();
}

zk::Statistics Session::statistics() const {
  return core_->statistics();
}

Scope& Session::background() {
  return *background_;
}

void Session::reconnect(std::string_view reason) {
  core_->request_reconnect(reason);
}

void Session::move_on() {
  core_->request_next_server();
}

void Session::rebalance() {
  core_->request_rebalance();
}

void Session::close() {
  core_->request_close();
}

void Session::tick(MonoTime now) {
  core_->tick(now);
}

void Session::on_connected(ConnectionId connection, MonoTime now) {
  core_->on_connected(connection, now);
}

void Session::on_bytes(ConnectionId connection, ByteView bytes, MonoTime now) {
  core_->on_bytes(connection, bytes, now);
}

void Session::on_closed(ConnectionId connection, std::string_view reason, MonoTime now) {
  core_->on_closed(connection, reason, now);
}

std::optional<SessionAction> Session::take_action() {
  return core_->link().take_action();
}

ByteView Session::output() const {
  return core_->link().output();
}

void Session::sent(std::size_t bytes) {
  core_->link().sent(bytes);
  core_->counters().bytes_sent += bytes;
}

MonoTime Session::next_wakeup() const {
  return core_->next_wakeup();
}

}  // namespace quorate::client
