#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "zookeeper/replica/front/connections/connection_closer.hpp"
#include "zookeeper/replica/front/requests/barriers.hpp"

namespace quorate::replica {

// Decides which requests wait for a read barrier (Raft's ReadIndex), and how long a client waits for a leader.
//
// A sync or a linearizable read waits for a barrier, unless it is attached to a write. The barrier must start after the
// request began to arrive. Without a leader, a client is disconnected after half of its session timeout
// or after syncLimit, whichever is shorter. The client then still has time to resume its session on another server
//
class ReadBarriers {
 public:
  ReadBarriers(const FrontConfig& config, const FrontClock& clock, ConnectionTable& table, ConnectionCloser& closer)
      : config_(config), clock_(clock), table_(table), closer_(closer) {}

  // Whether this operation must see everything that is committed. `info` is null for an unknown one.
  [[nodiscard]] static bool is_needed(const Connection& connection, const wire::OpcodeInfo* info);
  // Returns true if the request at input offset `offset` (by default the next request) may run, because a barrier that
  // started after its arrival has passed. Otherwise makes the connection wait for a barrier, and returns false.
  [[nodiscard]] bool pass_or_wait(Connection& connection, std::uint64_t offset);
  [[nodiscard]] bool pass_or_wait(Connection& connection) {
    return pass_or_wait(connection, connection.receiving.consumed);
  }
  [[nodiscard]] static bool is_covered(const Connection& connection) {
    return connection.receiving.consumed < connection.barrier.covered_until;
  }
  // Returns one barrier for all connections that have begun to wait since the last call. If that barrier is refused,
  // the connections wait for the next barrier.
  [[nodiscard]] std::optional<ReadBarrier> take() { return barriers_.begin(); }
  void on_passed(std::uint64_t id);
  void on_refused(std::uint64_t id);

  // Records when this server was last in contact with a leader. See Front::set_leader_contact().
  void set_leader_contact(MonoTime at);
  // Whether there has been no leader for longer than the connection's session allows.
  [[nodiscard]] bool is_cut_off(const Connection& connection) const;
  // Whether the server is in read-only mode, in which it grants read-only sessions on request (protocol 8.7).
  [[nodiscard]] bool is_read_only() const;
  // While this is set, every client gets a read-only session, also one that does not ask for it (M-207).
  void force_read_only(bool is_forced) { is_read_only_forced_ = is_forced; }
  [[nodiscard]] bool is_read_only_forced() const { return is_read_only_forced_; }
  // Read-only sessions are refused while the tree is incomplete. Other sessions need no such check, because
  // they begin only after their log entry has been applied here.
  void set_tree_complete(bool is_complete) { is_tree_complete_ = is_complete; }
  [[nodiscard]] bool is_tree_complete() const { return is_tree_complete_; }
  // Call in every loop iteration. Disconnects the clients for which is_cut_off() is true.
  void close_cut_off();
  // Returns when close_cut_off() may next have to disconnect a client, or `latest` if that is earlier.
  [[nodiscard]] MonoTime next_check(MonoTime latest) const;
  // Call once a second. Disconnects the clients whose barrier is overdue. Also ends read-only sessions when they time
  // out or a leader is back.
  void tick();

  // Disconnects a client whose writes keep being refused for lack of space on this server's disk.
  void on_write_refused(Connection& connection, Refusal refusal);
  void on_write_applied(Connection& connection) {
    connection.barrier.refused_since.reset();
    disk_low_since_.reset();
  }

 private:
  [[nodiscard]] MonoTime deadline(MonoTime since, std::int32_t session_timeout_ms) const;
  [[nodiscard]] MonoTime read_only_from(MonoTime since) const;

  const FrontConfig& config_;
  const FrontClock& clock_;
  ConnectionTable& table_;
  ConnectionCloser& closer_;
  Barriers barriers_;
  std::vector<ConnectionRef> released_;  // Scratch space.
  // The time of the last contact with a leader. Unset if this server needs no other server to make progress.
  std::optional<MonoTime> leader_contact_;
  bool is_read_only_forced_ = false;
  bool is_tree_complete_ = true;
  MonoTime next_check_{};                   // When close_cut_off() next checks the connections.
  std::optional<MonoTime> disk_low_since_;  // The first refusal for low disk space since a write was last applied.
};

}  // namespace quorate::replica
