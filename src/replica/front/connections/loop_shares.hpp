#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/ring.hpp"
#include "replica/front/common/front_config.hpp"
#include "replica/front/connections/connection_table.hpp"

namespace quorate::replica {

// Shares the time of a client loop (S-211). Ordinary requests are served as they come. Connections whose work is
// expensive, or comes in storms, wait in line behind them, and each round of the loop serves only some from each line.
//
// A write needs several rounds and several threads, and would wait for expensive work each time. So the expensive work
// is held back while a write of an ordinary connection is in flight, but only briefly and for at most half of the time.
class LoopShares {
 public:
  LoopShares(const FrontConfig& config, const FrontClock& clock, ConnectionTable& table)
      : config_(config), clock_(clock), table_(table) {}

  // Puts a ready connection in its line and returns true, unless it is to be served at once.
  [[nodiscard]] bool defer(Connection& connection) {
    return (connection.share.is_costly || connection.phase == Phase::handshake) && put_in_line(connection);
  }
  // Renews the budget of every line.
  void begin_round();
  // Removes and returns the next connection that this round has a budget for, or null.
  [[nodiscard]] Connection* next();
  // Records that a slice of the connection's requests cost so many bytes of replies, or their worth in work.
  void charge(Connection& connection, std::size_t cost_bytes);
  // Whether the next round has a connection to serve.
  [[nodiscard]] bool has_waiting() const;
  // When expensive work that is held back goes on, or `latest` if that is earlier.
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
  std::array<std::size_t, lines> spent_{};  // Handshakes, or bytes for the costly ones.
  std::optional<ConnectionRef> writer_;     // The ordinary connection that has written last.
  std::optional<MonoTime> held_since_;
  MonoTime next_hold_{};
};

}  // namespace quorate::replica
