#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <queue>
#include <vector>

#include "zookeeper/replica/front/connections/bulk_pacer.hpp"
#include "zookeeper/replica/front/connections/flow_control.hpp"

namespace quorate::replica {

// Limits the writes in flight (the window), and shares that capacity among connections (S-210). A new write waits
// behind all writes in flight, so the window is kept small. When the window is full, connections take turns by
// start-time fair queueing.
//
// Each connection has a tag, which grows by the cost of its writes, and the lowest tag goes first. That favours a
// connection that has used less than its share. A waiting connection eventually goes first, because the others' tags
// grow. Only the first request of a connection ever waits here, so a session's order cannot change.
class WriteWindow {
 public:
  WriteWindow(const FrontConfig& config, const FrontClock& clock, const FlowControl& flow, ConnectionTable& table);

  // Updates the limits. `sessions` is the number of sessions in the cluster. A single session gets an unlimited window.
  void begin_round(std::size_t sessions, const Mailbox& mail);
  // Returns the writes in flight as a multiple of the minimum window, or 0 while the window is unlimited.
  [[nodiscard]] double load() const;
  // Whether a write of `bytes` may be submitted now. If so, its cost is charged to the connection. If not, next_turn()
  // will return the connection later.
  [[nodiscard]] bool admit(Connection& connection, std::size_t bytes);
  // Whether the write of the first waiting connection fits into the window.
  [[nodiscard]] bool has_turn() const { return !waiting_.empty() && fits(waiting_.top().bytes); }
  // Returns the first waiting connection if its write fits, or else null. Until end_turn(), that connection may submit
  // several writes ahead of the other waiting connections.
  [[nodiscard]] Connection* next_turn();
  void end_turn() { in_turn_ = nullptr; }
  // Returns when the pause between large writes ends, but at most `latest`. Returns `latest` if no write is waiting for
  // the pause to end.
  [[nodiscard]] MonoTime pause_end(MonoTime latest) const;

 private:
  struct Waiter {
    std::uint64_t tag = 0;
    std::uint64_t arrival = 0;
    std::size_t bytes = 0;
    ConnectionRef connection;
    bool was_idle = false;  // The connection had used less than its share.

    friend bool operator>(const Waiter& a, const Waiter& b) {
      return a.tag != b.tag ? a.tag > b.tag : a.arrival > b.arrival;
    }
  };

  [[nodiscard]] bool fits(std::size_t bytes) const;
  [[nodiscard]] bool fits_reserve(const Connection& connection, std::size_t bytes) const;
  [[nodiscard]] bool is_paced(std::size_t bytes) const { return is_shortened_ && bytes >= config_.bulk_write_bytes; }
  void wait(Connection& connection, std::size_t bytes, bool was_idle);
  void pace();
  void pass_time(std::size_t bytes);
  void drop_closed();

  const FrontConfig& config_;
  const FrontClock& clock_;
  const FlowControl& flow_;
  ConnectionTable& table_;
  std::size_t bytes_max_ = SIZE_MAX;
  std::size_t requests_max_ = SIZE_MAX;
  double share_ = 1;  // The current limits, as a multiple of the minimum window.
  // The window is reduced, to keep the latency low for a session that writes little (see WriterCensus).
  bool is_shortened_ = false;
  std::uint64_t virtual_time_;  // The tag of a connection that has used exactly its share.
  std::uint64_t arrivals_ = 0;
  const Connection* in_turn_ = nullptr;
  std::priority_queue<Waiter, std::vector<Waiter>, std::greater<>> waiting_;
  BulkPacer pacer_;
  ConnectionRef burst_connection_;   // The connection that sent the last write of the pacer's burst.
  std::uint64_t burst_ordinal_ = 0;  // The sequence number of that write within its connection.
  // Large writes that wait for the pacer. They have their own queue, so that they delay no smaller write.
  std::vector<Waiter> paced_;
};

}  // namespace quorate::replica
