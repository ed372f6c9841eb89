#include "zookeeper/replica/front/caps/cap_enforcer.hpp"

#include <algorithm>

namespace quorate::replica {

void CapEnforcer::advance() {
  if (clock_.now() >= next_refresh_) {
    next_refresh_ = after_ms(clock_.now(), refresh_ms);
    requests_.watch_held(*budgets_);
    sessions_.drop_departed();
    if (caps_.is_stale()) {
      sessions_.before_caps_change(*budgets_);
      caps_.load();
      requests_.on_caps_changed();
      is_active_ = !caps_.caps().empty();
      stats_.caps = caps_.caps().size();
      stats_.caps_ignored = caps_.ignored();
    }
  }
  requests_.release_due(*budgets_);
  sessions_.release_due(*budgets_);
}

[[gnu::noinline]] bool CapEnforcer::admit_capped(Connection& connection, ByteView frame) {
  if (connection.phase != Phase::handshake) {
    return requests_.admit(connection, frame, *budgets_);
  }
  // Administrators are exempt from caps on new sessions. During the handshake no login has happened yet, so only a
  // client certificate can identify an administrator.
  const bool is_exempt =
      connection.auth.credentials.has_scheme("x509") && caps_.is_administrator(connection.credentials());
  return is_exempt || sessions_.admit(connection, frame, *budgets_);
}

void CapEnforcer::on_closed(const Connection& connection) {
  if (is_active_) {
    requests_.on_closed(connection, *budgets_);
    sessions_.on_closed(connection);
  }
}

MonoTime CapEnforcer::next_turn(MonoTime latest) const {
  if (is_active_) {
    for (const std::optional<MonoTime> due : {requests_.next_due(), sessions_.next_due()}) {
      latest = due ? std::min({latest, *due, next_refresh_}) : latest;
    }
  }
  return latest;
}

}  // namespace quorate::replica
