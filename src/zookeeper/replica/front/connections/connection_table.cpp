#include "zookeeper/replica/front/connections/connection_table.hpp"

#include <algorithm>

namespace quorate::replica {

Connection& ConnectionTable::open() {
  ConnectionRef ref{.slot = static_cast<std::uint32_t>(slots_.size()), .life = 1};
  if (free_.empty()) {
    slots_.emplace_back();
  } else {
    ref = {.slot = free_.back(), .life = slots_[free_.back()]->self.life + 1};
    free_.pop_back();
  }
  // A fresh object, so that the previous connection's buffers are freed.
  slots_[ref.slot] = std::make_unique<Connection>();
  Connection& connection = *slots_[ref.slot];
  connection.self = ref;
  connection.phase = Phase::handshake;
  return connection;
}

void ConnectionTable::retire(Connection& connection) {
  if (std::exchange(connection.queued.is_touched, false)) {
    touches_of_dead_.push_back({.session = connection.session.id, .at = connection.queued.touched});
  }
  connection.phase = Phase::dead;
  dead_.push_back(connection.self.slot);
}

void ConnectionTable::drop_dead_watches(tree::WatchTable& watches, Mailbox& mail, std::size_t budget) {
  while (!dead_.empty() && budget > 0) {
    mail.note_gone(slots_[dead_.back()]->self);
    const tree::WatcherId watcher{dead_.back()};
    const std::size_t watching = watches.watch_count(watcher);
    if (!watches.drop(watcher, budget)) {
      return;
    }
    budget -= std::min(budget, watching + 1);
    unwatched_.push_back(dead_.back());
    dead_.pop_back();
  }
}

void ConnectionTable::recycle_slots() {
  for (const std::uint32_t slot : unwatched_) {
    slots_[slot]->phase = Phase::free;
    free_.push_back(slot);
  }
  unwatched_.clear();
}

void ConnectionTable::unbind_session(const Connection& connection) {
  if (holder_of(connection.session.id) == &connection) {
    holders_.erase(connection.session.id);
  }
}

Connection* ConnectionTable::holder_of(SessionId session) const {
  const auto holder = holders_.find(session);
  return holder == holders_.end() ? nullptr : slots_[holder->second].get();
}

Connection* ConnectionTable::rotate_ready() {
  Connection& connection = *slots_[ready_.pop_front()];
  if (!connection.is_open()) {
    connection.queued.is_ready = false;
    return nullptr;
  }
  ready_.push_back(connection.self.slot);
  return &connection;
}

void ConnectionTable::take_actions(std::vector<ConnectionAction>& into, std::size_t event_sends_max) {
  while (event_sends_max > 0 && !with_events_.empty()) {
    Connection& connection = *slots_[with_events_.pop_front()];
    if (std::exchange(connection.queued.has_events, false) && !connection.output.empty()) {
      notify_shell(connection);
      --event_sends_max;
    }
  }
  into.clear();
  for (const std::uint32_t slot : actions_) {
    Connection& connection = *slots_[slot];
    if (std::exchange(connection.queued.has_action, false) && connection.is_open()) {
      into.push_back({.connection = connection.self,
                      .close = connection.phase == Phase::closing,
                      .abort = ends_at_once(connection.closing.reason),
                      .reason = connection.closing.reason,
                      .session = connection.session.id,
                      .refused_length = connection.closing.refused_length});
    }
  }
  actions_.clear();
}

void ConnectionTable::touch(Connection& connection) {
  connection.queued.touched = clock_.now();
  // Read-only sessions are not reported to the leader.
  if (!connection.queued.is_touched && !connection.session.is_read_only) {
    connection.queued.is_touched = true;
    touched_.push_back(connection.self.slot);
  }
}

void ConnectionTable::take_touches(std::vector<SessionTouch>& into, std::int64_t interval_ms) {
  into.clear();
  if (elapsed_us(touches_taken_, clock_.now()) < interval_ms * 1000 || (touched_.empty() && touches_of_dead_.empty())) {
    return;
  }
  touches_taken_ = clock_.now();
  into.swap(touches_of_dead_);
  for (const std::uint32_t slot : touched_) {
    Connection& connection = *slots_[slot];
    if (std::exchange(connection.queued.is_touched, false)) {
      into.push_back({.session = connection.session.id, .at = connection.queued.touched});
    }
  }
  touched_.clear();
}

}  // namespace quorate::replica
