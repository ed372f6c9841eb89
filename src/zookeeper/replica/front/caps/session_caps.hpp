#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "zookeeper/replica/front/caps/cap_table.hpp"
#include "zookeeper/replica/front/connections/connection_closer.hpp"

namespace quorate::replica {

// Holds back the handshakes that ask for a new session while a cap on sessions is used up (S-216).
//
// Handshakes wait in one queue per cap. Tokens belong to the queue and not to a connection, because clients give up on
// a handshake within seconds. A token always goes to the oldest client that is still connected.
class SessionCaps {
 public:
  SessionCaps(FrontStats& stats, const FrontClock& clock, ConnectionTable& table, ConnectionCloser& closer,
              const CapTable& caps)
      : stats_(stats), clock_(clock), table_(table), closer_(closer), caps_(caps) {}

  // Whether the handshake in `frame` may be handled now. If not, the connection is woken when it gets a token.
  [[nodiscard]] bool admit(Connection& connection, ByteView frame, CapBudgets& budgets);
  void on_closed(const Connection& connection);
  void release_due(CapBudgets& budgets);
  [[nodiscard]] std::optional<MonoTime> next_due() const;
  // Call several times a second. Removes the clients that have given up from the queues, and closes their connections.
  void drop_departed();
  // Call just before the caps change. Every delayed handshake is checked again.
  void before_caps_change(CapBudgets& budgets);

 private:
  struct Line {
    std::deque<ConnectionRef> waiting;
    CapGrant grant;  // The tokens that this queue has drawn and not used yet.
  };
  struct Applicant {
    std::size_t next_cap = 0;  // The handshake has already been charged to the caps before this position.
    bool is_waiting = false;
    bool was_delayed = false;
  };

  bool take_token(std::size_t cap, Line& line, CapBudgets& budgets);
  [[nodiscard]] Connection* find_waiting(ConnectionRef ref);

  FrontStats& stats_;
  const FrontClock& clock_;
  ConnectionTable& table_;
  ConnectionCloser& closer_;
  const CapTable& caps_;
  std::map<std::size_t, Line> lines_;  // The queue of each cap, keyed by the cap's index in CapTable::caps().
  std::vector<Applicant> applicants_;  // Indexed by connection slot.
};

}  // namespace quorate::replica
