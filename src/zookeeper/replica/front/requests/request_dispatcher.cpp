#include "zookeeper/replica/front/requests/request_dispatcher.hpp"

#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"
#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {

void RequestDispatcher::begin_round() {
  const bool has_held = std::exchange(holds_locks_, find_lock_hold(parts_.tree) != nullptr);
  if (has_held && !holds_locks_) [[unlikely]] {
    for (const auto& connection : parts_.table.slots()) {
      if (connection->is_serving()) {
        parts_.table.make_ready(*connection);
      }
    }
  }
}

bool RequestDispatcher::may_serve(Connection& connection) {
  if ((!connection.is_serving() && connection.phase != Phase::handshake) || connection.receiving.is_closed ||
      !connection.writes.refused_reads.empty() || connection.output.size() > parts_.config.outgoing_bytes_pause) {
    return false;
  }
  if (connection.auth.awaits_login || connection.history.is_waiting) {
    // Answer pings with the zxid that the client already has. A setWatches may be queued behind the pending request,
    // and the client must get its missed events before it sees a newer zxid.
    parts_.reader.answer_waiting_pings(connection, connection.last_zxid);
    return false;
  }
  return !connection.auth.awaits_sasl && parts_.flow.admit_request(connection);
}

// Handles a first frame whose length is negative or exceeds jute.maxbuffer.
bool RequestDispatcher::admit_oversized(Connection& connection, std::int32_t length) {
  const ByteView input = connection.input.view();
  if (connection.is_serving() && connection.auth.is_authenticated && may_be_oversized(input, parts_.config)) {
    return has_whole_frame(input, parts_.config) ||
           parts_.flow.admit_oversized(connection, static_cast<std::size_t>(length));
  }
  if (connection.writes.unanswered.empty()) {
    connection.closing.refused_length = length;
    parts_.closer.close_malformed(connection, CloseReason::frame_too_large);
  }
  return false;
}

bool RequestDispatcher::handle_frame(Connection& connection, ByteView frame) {
  if (parts_.flow.is_too_large(frame.size())) {
    ++parts_.stats.large_requests_rejected;  // This applies to any frame, even a handshake (protocol 14.4, 2.5 step 1).
    parts_.closer.close(connection, CloseReason::large_requests);
    return true;
  }
  if (connection.phase == Phase::handshake) {
    return !connection.barrier.is_waiting && parts_.handshake.handle_connect(connection, frame, degradation_);
  }
  const auto header = wire::decode_header(frame);
  const wire::OpcodeInfo* info = header ? wire::find_opcode(header->type, dialect_of(parts_.config)) : nullptr;
  const wire::Opcode opcode = info == nullptr ? wire::Opcode::error : info->opcode;
  if (connection.session.is_read_only && info != nullptr &&
      (info->op_class == wire::OpClass::write || info->op_class == wire::OpClass::barrier)) {
    const bool is_close = opcode == wire::Opcode::close_session;
    answer_status(connection, header->xid, is_close ? tree::Status::ok : tree::Status::not_read_only);
    if (is_close) {
      parts_.closer.close(connection, CloseReason::session_closed);
    }
    return true;
  }
  if (opcode == wire::Opcode::ping && RequestReader::is_answered_ping(connection)) {
    return true;
  }
  // Hold back all requests while a reconfig is in flight. A reconfig is answered only when the new servers have caught
  // up, so later writes would be answered first. This applies to every reconfig, because a rejection is not certain
  // until the entry is applied. Pings are still answered, because clients accept ping replies in any order.
  if (!connection.writes.unanswered.empty() && connection.writes.unanswered.back().is_reconfig) {
    parts_.reader.answer_waiting_pings(connection, parts_.tree.last_zxid());
    return false;
  }
  // The client has given up on a request that is older than its session timeout (protocol 14.2).
  if (parts_.config.drops_late_requests && !connection.reads.is_sliced() && opcode != wire::Opcode::close_session &&
      parts_.reader.is_older_than(connection, frame.size(), connection.session.timeout_ms)) {
    ++parts_.stats.late_requests_dropped;
    parts_.closer.close(connection, CloseReason::stale_request);
    return true;
  }
  return handle_request(connection, header ? header->xid : 0, info, frame);
}

// `info` is null if the opcode is unknown, or if the frame is too short to contain an opcode.
bool RequestDispatcher::handle_request(Connection& connection, std::int32_t xid, const wire::OpcodeInfo* info,
                                       ByteView frame) {
  const bool is_in_turn = connection.writes.unanswered.empty();
  if (info != nullptr && info->op_class == wire::OpClass::write && info->from_client &&
      connection.auth.is_authenticated) {
    const bool is_close = info->opcode == wire::Opcode::close_session;
    if (degradation_ >= Degradation::read_only && !is_close) {
      if (is_in_turn) {
        answer_status(connection, xid, tree::Status::not_read_only);
      }
      return is_in_turn;
    }
    // The request waits and is not refused, because most programs do not repeat a create that has failed.
    if (holds_locks_ && !is_close && parts_.writes.creates_ephemeral(connection, *info, frame)) [[unlikely]] {
      parts_.reader.answer_waiting_pings(connection, connection.last_zxid);
      return false;
    }
    const std::size_t bytes = frame.size() + connection.auth.credentials_bytes;
    if (!parts_.flow.admit_write(connection, bytes) || (!is_close && !parts_.window.admit(connection, bytes))) {
      return false;
    }
    // A write that is not submitted gets its error below, once the earlier requests are answered.
    if ((is_close || !is_throttled(connection, frame)) && parts_.writes.submit(connection, xid, *info, frame)) {
      return true;
    }
  }
  const bool needs_barrier = ReadBarriers::is_needed(connection, info) && !ReadBarriers::is_covered(connection);
  if (is_in_turn && !needs_barrier) {
    return handle_locally(connection, xid, info, frame);
  }
  if (submit_with_next_write(connection)) {
    parts_.stats.barriers_saved += needs_barrier ? 1U : 0U;
    return true;
  }
  if (needs_barrier) {
    // Request the barrier even while writes are unanswered, so that both round trips overlap.
    (void)parts_.barriers.pass_or_wait(connection);
  }
  return false;
}

bool RequestDispatcher::submit_with_next_write(Connection& connection) {
  if (degradation_ >= Degradation::read_only || connection.share.awaits_window || connection.flow.is_paused ||
      connection.session.is_read_only || !connection.auth.is_authenticated) {
    return false;
  }
  const std::optional<WriteSubmitter::Carrier> write = parts_.writes.find_carrier(connection);
  if (!write || holds_locks_ || parts_.flow.is_too_large(write->frame.size())) {
    return false;
  }
  const std::size_t bytes = write->frame.size() + connection.auth.credentials_bytes;
  if (!parts_.flow.admit_write(connection, bytes + write->reads.bytes) || !parts_.window.admit(connection, bytes) ||
      !parts_.writes.submit(connection, wire::Reader(write->frame).read_int(), *write->info, write->frame,
                            write->reads)) {
    return false;
  }
  parts_.reads.add_cost(write->reads.cost);
  return true;
}

// Handles all requests that do not go through the log.
bool RequestDispatcher::handle_locally(Connection& connection, std::int32_t xid, const wire::OpcodeInfo* info,
                                       ByteView frame) {
  ensure(connection.writes.unanswered.empty(), "replies leave in the order of the requests (protocol 2.4)");
  if (frame.size() < wire::request_header_bytes) {
    parts_.closer.close_malformed(connection, CloseReason::malformed_request);
    return true;
  }
  const ByteView body = frame.substr(wire::request_header_bytes);
  const wire::Opcode opcode = info == nullptr ? wire::Opcode::error : info->opcode;
  connection.stats.last_operation = info == nullptr ? "NA" : info->short_name;
  connection.stats.last_xid = xid;
  if (opcode == wire::Opcode::auth) {
    parts_.authenticator.handle_auth(connection, xid, body);
  } else if (opcode == wire::Opcode::sasl) {
    parts_.authenticator.handle_sasl(connection, xid, body);
  } else if (!connection.auth.is_authenticated) {
    parts_.replies.send_header(connection, {.xid = xid, .status = tree::Status::session_closed_require_auth});
    parts_.closer.close(connection, CloseReason::not_authenticated);
  } else if (opcode != wire::Opcode::ping && !connection.reads.is_sliced() && !connection.history.answer &&
             is_throttled(connection, frame)) {
    ++parts_.stats.operations_throttled;
    answer_status(connection, xid, tree::Status::throttled);
  } else if (info == nullptr || !info->from_client) {
    parts_.replies.send_header(connection, {.xid = xid, .zxid = Zxid{-1}, .status = tree::Status::unimplemented});
    parts_.closer.close_malformed(connection, CloseReason::unknown_operation);
  } else if (opcode == wire::Opcode::get_changes ||
             (opcode == wire::Opcode::get_access && wire::decode_access_change(body))) {
    const std::size_t before = connection.output.bytes().size();
    if (!parts_.history.execute(connection, xid, parts_.tree.last_zxid(), body, opcode == wire::Opcode::get_access)) {
      return false;
    }
    connection.last_zxid = parts_.tree.last_zxid();
    parts_.replies.finish_reply(connection, before);
  } else {
    const std::size_t before = connection.output.bytes().size();
    const bool is_done = parts_.reads.execute(connection, xid, opcode, body);
    connection.last_zxid = parts_.tree.last_zxid();
    if (!is_done) {
      parts_.replies.finish_part(connection, before);
      parts_.table.make_ready(connection);
      return false;
    }
    parts_.replies.record_latency(connection, connection.receiving.received, false);
    parts_.replies.finish_reply(connection, before);
  }
  return true;
}

// Whether the request has waited so long that it is answered as throttled (protocol 14.3).
bool RequestDispatcher::is_throttled(Connection& connection, ByteView frame) const {
  return parts_.config.throttled_op_wait_ms > 0 &&
         parts_.reader.is_older_than(connection, frame.size(), parts_.config.throttled_op_wait_ms);
}

void RequestDispatcher::answer_status(Connection& connection, std::int32_t xid, tree::Status status) {
  connection.last_zxid = parts_.tree.last_zxid();
  parts_.replies.send_header(connection, {.xid = xid, .zxid = connection.last_zxid, .status = status});
}

}  // namespace quorate::replica
