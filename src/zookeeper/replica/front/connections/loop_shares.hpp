#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "support/base/ring.hpp"
#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/replica/front/connections/connection_table.hpp"

namespace quorate::replica {

// Shares the time of a client loop fairly (S-211). Ordinary requests are served at once. Handshakes, which come in
// storms, and connections with expensive work wait in queues (lines). Each round of the loop serves only a few from
// each queue.
//
// A write takes several loop iterations on several threads, and expensive work would delay it in each. So expensive
// work is paused while an inexpensive connection has a write in flight. Each pause is short, and the pauses take at
// most half of the time.
class LoopShares {
 public:
  LoopShares(const FrontConfig& config, const FrontClock& clock, ConnectionTable& table)
      : config_(config), clock_(clock), table_(table) {}

  // Queues a handshake or an expensive connection, and returns true. Returns false if the connection should be served
  // at once.
  [[nodiscard]] bool defer(Connection& connection) {
    return (connection.share.is_costly || connection.phase == Phase::handshake) && put_in_line(connection);
  }
  // Resets the budget of every queue.
  void begin_round();
  // Removes and returns the next connection that this round has a budget for, or null.
  [[nodiscard]] Connection* next();
  // Records the cost of the requests just served for the connection, in reply bytes or the equivalent work.
  void charge(Connection& connection, std::size_t cost_bytes);
  // Whether the next round has a connection to serve.
  [[nodiscard]] bool has_waiting() const;
  // Returns when the delayed expensive work resumes, or `latest` if that is earlier.
  [[nodiscard]] MonoTime hold_end(MonoTime latest) const;

 private:
  enum Line : std::uint8_t { resuming, new_sessions, costly, lines };

  bool put_in_line(Connection& connection);
  [[nodiscard]] bool has_budget(std::size_t line) const;
  void update_hold();

  const FrontConfig& config_;
  const FrontClock& clock_;
  ConnectionTable& table_;
  std::array<Ring<ConnectionRef>, lines> lines_;
  // The budget used in this round: bytes for `costly`, and handshakes for the other queues.
  std::array<std::size_t, lines> spent_{};
  std::optional<ConnectionRef> writer_;  // The latest inexpensive connection with a write in flight.
  std::optional<MonoTime> held_since_;
  MonoTime next_hold_{};
};

}  // namespace quorate::replica
