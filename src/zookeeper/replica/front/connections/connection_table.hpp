#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/common/front_clock.hpp"
#include "zookeeper/replica/front/common/front_output.hpp"
#include "zookeeper/replica/front/connections/connection.hpp"

namespace quorate::replica {

// Owns the connections of one front, and decides when a slot may be reused. It also keeps queues of the connections
// that have requests to serve, that need a socket action, and whose session was recently active.
//
// Watch events address a connection only by its slot, so a new connection could get the events of the slot's previous
// user. To prevent that, a slot is reused only after the old watches were dropped and the mailbox was then drained.
class ConnectionTable {
 public:
  explicit ConnectionTable(const FrontClock& clock) : clock_(clock) {}

  // Returns a new connection in the handshake phase. It stays at its address until its slot is reused.
  Connection& open();
  // Marks a connection as dead, because its socket is gone.
  void retire(Connection& connection);
  // Drops at most `budget` watches of dead connections.
  void drop_dead_watches(tree::WatchTable& watches, Mailbox& mail, std::size_t budget);
  // Frees the slots whose watches are dropped. The mailbox must have been drained since drop_dead_watches().
  void recycle_slots();
  [[nodiscard]] bool has_dead_watches() const { return !dead_.empty(); }

  // Null if that connection is dead, or its slot was reused.
  [[nodiscard]] Connection* find(ConnectionRef ref) const {
    Connection* connection = ref.slot < slots_.size() ? slots_[ref.slot].get() : nullptr;
    return connection != nullptr && connection->self == ref && connection->is_open() ? connection : nullptr;
  }
  // All connections by slot, including dead and free ones.
  [[nodiscard]] const std::vector<std::unique_ptr<Connection>>& slots() const { return slots_; }

  void bind_session(const Connection& connection) { holders_[connection.session.id] = connection.self.slot; }
  // Does nothing if a newer connection has taken the session over.
  void unbind_session(const Connection& connection);
  // The connection that serves `session` on this front, or null.
  [[nodiscard]] Connection* holder_of(SessionId session) const;

  void make_ready(Connection& connection) {
    if (!connection.queued.is_ready) {
      connection.queued.is_ready = true;
      ready_.push_back(connection.self.slot);
    }
  }
  [[nodiscard]] const Ring<std::uint32_t>& ready() const { return ready_; }
  // Removes the head of the ready queue and returns it. Null if the connection that was queued is gone.
  Connection* pop_ready() {
    Connection& connection = *slots_[ready_.pop_front()];
    return std::exchange(connection.queued.is_ready, false) && connection.is_open() ? &connection : nullptr;
  }
  // Moves the head of the ready queue to its tail and returns it. A dead one is removed, and the result is null.
  Connection* rotate_ready();

  // Makes the next take_actions() report the connection, once.
  void notify_shell(Connection& connection) {
    if (!connection.queued.has_action) {
      connection.queued.has_action = true;
      actions_.push_back(connection.self.slot);
    }
  }
  // Like notify_shell(), for a connection whose only new output is a watch event. Its report may be postponed.
  void notify_shell_of_event(Connection& connection) {
    if (!connection.queued.has_events) {
      connection.queued.has_events = true;
      with_events_.push_back(connection.self.slot);
    }
  }
  // Reports all connections passed to notify_shell(), and the `event_sends_max` oldest ones passed to
  // notify_shell_of_event().
  void take_actions(std::vector<ConnectionAction>& into, std::size_t event_sends_max);
  [[nodiscard]] bool has_waiting_events() const { return !with_events_.empty(); }

  // Records activity of the connection's session.
  void touch(Connection& connection);
  // Like touch(), unless the client has half-closed the connection. Its remaining requests must not keep the session
  // alive.
  void keep_alive(Connection& connection) {
    if (!connection.receiving.is_half_closed) {
      touch(connection);
    }
  }
  // Replaces `into` with the sessions that were active since the last report. Leaves it empty if that report is less
  // than `interval_ms` old.
  void take_touches(std::vector<SessionTouch>& into, std::int64_t interval_ms);

 private:
  const FrontClock& clock_;
  std::vector<std::unique_ptr<Connection>> slots_;
  std::vector<std::uint32_t> dead_;       // Slots of closed connections that may still have watches.
  std::vector<std::uint32_t> unwatched_;  // Slots without watches, whose events may still be in the mailbox.
  std::vector<std::uint32_t> free_;
  // The connection slot of each session. The map is never iterated, so its order cannot affect determinism.
  std::unordered_map<SessionId, std::uint32_t> holders_;
  // Queues of connection slots. A slot may be reused while it is queued, so an element counts only if the connection's
  // matching flag in Connection::Queued is set.
  Ring<std::uint32_t> ready_;
  std::vector<std::uint32_t> actions_;
  Ring<std::uint32_t> with_events_;
  std::vector<std::uint32_t> touched_;
  std::vector<SessionTouch> touches_of_dead_;
  MonoTime touches_taken_{};
};

}  // namespace quorate::replica
