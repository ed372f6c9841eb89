#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/replica/front/connections/connection_table.hpp"

namespace quorate::replica {

// Back-pressure (S-203, protocol 14). It counts the unserved input, the writes in flight and the unsent output of all
// connections, and decides whose requests have to wait and whose socket is not read.
//
// Each total always equals the sum of the amounts recorded in the connections. A connection that has to wait is woken
// when there is space again. While the server does not read a socket, it cannot see the pings, so it keeps that session
// alive (protocol 8.2).
class FlowControl {
 public:
  FlowControl(const FrontConfig& config, FrontStats& stats, ConnectionTable& table)
      : config_(config), stats_(stats), table_(table) {}

  // Updates the totals. Call it after the connection's input or output has changed.
  void recount(Connection& connection) {
    const bool is_dead = connection.phase == Phase::dead;
    input_bytes_ -= std::exchange(connection.flow.counted_input, is_dead ? 0 : connection.input.size());
    input_bytes_ += connection.flow.counted_input;
    output_bytes_ -= std::exchange(connection.flow.counted_output, is_dead ? 0 : connection.output.size());
    output_bytes_ += connection.flow.counted_output;
    peak_bytes_ = std::max(peak_bytes_, output_bytes_ + input_bytes_);
  }
  [[nodiscard]] std::size_t output_bytes() const { return output_bytes_; }
  [[nodiscard]] std::size_t bytes_in_flight() const { return write_bytes_; }
  [[nodiscard]] std::size_t requests_in_flight() const { return stats_.outstanding; }
  // The highest total of input and output since the last call.
  std::size_t take_peak_bytes() { return std::exchange(peak_bytes_, output_bytes_ + input_bytes_); }

  // Append to and remove from the connection's requests in flight.
  void push_unanswered(Connection& connection, const Unanswered& request) {
    ++stats_.outstanding;
    write_bytes_ += request.bytes;
    large_bytes_ += request.large_bytes;
    connection.writes.ephemeral_bytes += request.ephemeral_bytes;
    connection.writes.reply_bytes += request.reply_bytes;
    connection.writes.unanswered.push_back(request);
  }
  Unanswered pop_unanswered(Connection& connection) {
    const Unanswered request = connection.writes.unanswered.pop_front();
    ++connection.writes.first_ordinal;
    --stats_.outstanding;
    write_bytes_ -= request.bytes;
    large_bytes_ -= request.large_bytes;
    connection.writes.ephemeral_bytes -= request.ephemeral_bytes;
    connection.writes.reply_bytes -= request.reply_bytes;
    return request;
  }

  // Whether a frame counts as large, and whether it would exceed largeRequestMaxBytes (protocol 14.4).
  [[nodiscard]] bool is_large(std::size_t bytes) const {
    return config_.large_request_threshold >= 0 && bytes > static_cast<std::size_t>(config_.large_request_threshold);
  }
  [[nodiscard]] bool is_too_large(std::size_t bytes) const {
    return is_large(bytes) && large_bytes_ + bytes > config_.large_request_bytes_max;
  }

  // The next three return false if the connection has to wait. It is made ready when it can try again.
  [[nodiscard]] bool admit_request(Connection& connection);
  [[nodiscard]] bool admit_write(Connection& connection, std::size_t bytes);
  // Reserves memory for receiving a request that exceeds jute.maxbuffer (KE-404). release_oversized() ends the
  // reservation.
  [[nodiscard]] bool admit_oversized(Connection& connection, std::size_t bytes);
  void release_oversized(Connection& connection);
  // Makes ready the waiting connections for which there is room now.
  void resume_waiting();

  // Whether the socket should be read. update_reading() notifies the I/O code when the answer has changed.
  [[nodiscard]] bool wants_input(const Connection& connection) const;
  void update_reading(Connection& connection);
  // Call once a second. Keeps alive the sessions whose sockets are not being read, and retries the connections that
  // wait for buffer space.
  void tick();
  // Once a second: frees the empty buffers of some idle connections, and returns their size in bytes.
  std::size_t free_idle_buffers();

 private:
  [[nodiscard]] bool is_crowded() const { return output_bytes_ + input_bytes_ > config_.queued_bytes_max; }
  [[nodiscard]] bool is_throttled() const;
  [[nodiscard]] bool is_over_outstanding_limit(const Connection& connection) const;
  [[nodiscard]] bool must_await_room(const Connection& connection) const;
  [[nodiscard]] bool has_room_for_input(const Connection& connection) const;
  void pause(Connection& connection);
  void await_room(Connection& connection);
  void resume_awaiting_room();

  const FrontConfig& config_;
  FrontStats& stats_;
  ConnectionTable& table_;
  std::size_t input_bytes_ = 0;
  std::size_t output_bytes_ = 0;
  std::size_t peak_bytes_ = 0;
  std::size_t write_bytes_ = 0;      // The size of the writes in flight, including credentials.
  std::size_t large_bytes_ = 0;      // The size of the large writes in flight.
  std::size_t oversized_bytes_ = 0;  // Reserved by admit_oversized().
  // A write is waiting for space. Smaller writes then wait too, so that they cannot starve the waiting write.
  bool is_write_waiting_ = false;
  std::vector<std::uint32_t> paused_;
  std::vector<std::uint32_t> awaiting_room_;
  std::size_t output_bytes_at_wait_ = 0;  // `output_bytes_` when `awaiting_room_` last grew.
  std::vector<std::uint32_t> unread_;     // The slots whose sockets are not being read. tick() removes outdated ones.
  std::size_t idle_checks_ = 0;
};

}  // namespace quorate::replica
