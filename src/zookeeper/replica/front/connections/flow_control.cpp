#include "zookeeper/replica/front/connections/flow_control.hpp"

#include "zookeeper/replica/front/connections/frames.hpp"

namespace quorate::replica {

bool FlowControl::admit_request(Connection& connection) {
  if (output_bytes_ > config_.queued_bytes_max) [[unlikely]] {
    if (!connection.output.empty()) {
      return false;  // The connection becomes ready again when some of its output is sent.
    }
    if (must_await_room(connection)) {
      await_room(connection);
      return false;
    }
  }
  if ((is_throttled() && connection.is_serving()) || is_over_outstanding_limit(connection)) {
    pause(connection);
    return false;
  }
  return true;
}

// Whether the request throttle's limit on requests in flight is reached (protocol 14.2). Unlike ZooKeeper, which polls
// at intervals, this server resumes a connection as soon as the count drops.
bool FlowControl::is_throttled() const {
  return config_.request_throttle_max > 0 && stats_.outstanding >= config_.request_throttle_max;
}

// Protocol 14.6: globalOutstandingLimit never stops a connection that has nothing in flight.
bool FlowControl::is_over_outstanding_limit(const Connection& connection) const {
  return stats_.outstanding >= config_.outstanding_max && !connection.writes.unanswered.empty();
}

// At twice the output limit writes wait, even those of clients that keep up, because each write can fire thousands of
// events. At four times the limit everything waits except pings and closeSession.
bool FlowControl::must_await_room(const Connection& connection) const {
  if (output_bytes_ / 2 <= config_.queued_bytes_max || !connection.is_serving()) {
    return false;
  }
  const wire::OpcodeInfo* first = first_request(connection.input.view(), config_);
  if (first == nullptr || first->opcode == wire::Opcode::ping || first->opcode == wire::Opcode::close_session) {
    return false;
  }
  const bool is_write = first->op_class == wire::OpClass::write;
  return (is_write && !connection.flow.has_waited) || output_bytes_ / 4 > config_.queued_bytes_max;
}

bool FlowControl::admit_write(Connection& connection, std::size_t bytes) {
  // A write of any size is admitted when no other is in flight.
  if (write_bytes_ > 0 && (is_write_waiting_ || write_bytes_ + bytes > config_.outstanding_bytes_max)) {
    is_write_waiting_ = true;
    pause(connection);
    return false;
  }
  return true;
}

bool FlowControl::admit_oversized(Connection& connection, std::size_t bytes) {
  if (connection.flow.large_read_bytes > 0) {
    return true;
  }
  // The budget is twice the longest request, so that one stalled client does not hold up the others.
  if (oversized_bytes_ + bytes > 2 * config_.sizes.keeper_request_bytes_max) {
    await_room(connection);
    return false;
  }
  connection.flow.large_read_bytes = bytes;
  oversized_bytes_ += bytes;
  return true;
}

void FlowControl::release_oversized(Connection& connection) {
  if (connection.flow.large_read_bytes > 0) {
    oversized_bytes_ -= std::exchange(connection.flow.large_read_bytes, 0);
    resume_awaiting_room();
  }
}

void FlowControl::pause(Connection& connection) {
  if (!std::exchange(connection.flow.is_paused, true)) {
    paused_.push_back(connection.self.slot);
  }
}

void FlowControl::await_room(Connection& connection) {
  if (!std::exchange(connection.flow.awaits_room, true)) {
    awaiting_room_.push_back(connection.self.slot);
    output_bytes_at_wait_ = output_bytes_;
  }
}

void FlowControl::resume_awaiting_room() {
  for (const std::uint32_t slot : awaiting_room_) {
    Connection& connection = *table_.slots()[slot];
    if (std::exchange(connection.flow.awaits_room, false)) {
      connection.flow.has_waited = true;
      table_.make_ready(connection);
    }
  }
  awaiting_room_.clear();
}

void FlowControl::resume_waiting() {
  const std::size_t limit = config_.queued_bytes_max;
  if (output_bytes_ / 2 <= limit || (output_bytes_ / 4 <= limit && output_bytes_at_wait_ / 4 > limit)) {
    resume_awaiting_room();
  }
  // Resume the paused connections only when half of the byte limit is free, so that they are not retried after every
  // reply.
  if (stats_.outstanding >= config_.outstanding_max || is_throttled() ||
      write_bytes_ > config_.outstanding_bytes_max / 2) {
    return;
  }
  is_write_waiting_ = false;
  for (const std::uint32_t slot : paused_) {
    Connection& connection = *table_.slots()[slot];
    if (std::exchange(connection.flow.is_paused, false)) {
      table_.make_ready(connection);
    }
  }
  paused_.clear();
}

bool FlowControl::wants_input(const Connection& connection) const {
  return (connection.is_client() || connection.phase == Phase::handshake) && !connection.receiving.is_closed &&
         !connection.flow.is_paused && !is_over_outstanding_limit(connection) && has_room_for_input(connection);
}

// Whether more input may be buffered. The connection's own unsent output is no reason to stop reading: a client that
// sends everything before it reads would deadlock, and its pings would be missed (protocol 8.2). There is always space
// for one complete request, so that the connection can make progress.
bool FlowControl::has_room_for_input(const Connection& connection) const {
  const std::size_t size = connection.input.size();
  const std::size_t frame_bytes =
      std::max(config_.frame_bytes_max, connection.flow.large_read_bytes) + sizeof(std::int32_t);
  if (is_crowded()) {
    // Memory is short, so buffer only one request. Also stop at the maximum frame length, because a longer frame is
    // rejected anyway.
    return size < frame_bytes && !has_whole_frame(connection.input.view(), config_);
  }
  return size < std::max(std::min(config_.pipeline_bytes_max, config_.queued_bytes_max / 4), frame_bytes);
}

void FlowControl::update_reading(Connection& connection) {
  const bool wants = wants_input(connection);
  if (wants == std::exchange(connection.flow.is_reading, wants)) {
    return;
  }
  if (connection.is_serving()) {
    // Restart the session timeout, because pings cannot be seen while the socket is not read.
    table_.keep_alive(connection);
    if (!wants && !std::exchange(connection.flow.is_listed_unread, true)) {
      unread_.push_back(connection.self.slot);
    }
  }
  recount(connection);
  table_.notify_shell(connection);
}

void FlowControl::tick() {
  std::erase_if(unread_, [this](std::uint32_t slot) {
    Connection& connection = *table_.slots()[slot];
    connection.flow.is_listed_unread = connection.is_serving() && !connection.flow.is_reading;
    return !connection.flow.is_listed_unread;
  });
  for (const std::uint32_t slot : unread_) {
    Connection& connection = *table_.slots()[slot];
    update_reading(connection);  // Other connections may have freed buffer space.
    // The server may stop reading for longer than the session timeout, so it keeps the session alive (protocol 8.2,
    // 14.6). But if the client's own unread replies are the cause, the client must send something to stay alive
    // (Front::heard()).
    const bool is_own_fault =
        connection.output.size() > config_.outgoing_bytes_pause || (!connection.output.empty() && is_crowded());
    if (!connection.flow.is_reading && !connection.receiving.is_closed && !is_own_fault) {
      table_.keep_alive(connection);
    }
  }
  resume_awaiting_room();
}

// Thousands of idle sessions could each keep a large buffer from one long reply, so such buffers are freed here. Each
// call checks a sixteenth of the slots. A connection counts as idle if it gets at most one reply a second.
std::size_t FlowControl::free_idle_buffers() {
  constexpr std::size_t calls_a_round = 16;
  std::size_t freed = 0;
  for (std::size_t slot = ++idle_checks_ % calls_a_round; slot < table_.slots().size(); slot += calls_a_round) {
    Connection& connection = *table_.slots()[slot];
    const std::uint64_t packets = connection.stats.traffic.packets_sent;
    const bool is_idle = packets - std::exchange(connection.flow.packets_checked, packets) <= calls_a_round;
    // A submission may still point into the input of a connection with unanswered writes.
    if (is_idle && connection.is_serving() && connection.writes.unanswered.empty()) {
      freed += connection.input.give_up() + connection.output.give_up();
    }
  }
  return freed;
}

}  // namespace quorate::replica
