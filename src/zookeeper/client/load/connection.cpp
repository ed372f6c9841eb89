#include "zookeeper/client/load/connection.hpp"

#include <limits>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::client {

namespace {

constexpr std::int32_t event_xid = -1;
constexpr std::int32_t ping_xid = -2;
constexpr std::size_t length_bytes = 4;
constexpr std::size_t xid_offset = length_bytes;
constexpr std::int32_t error_session_expired = -112;

}  // namespace

std::string make_frame(wire::Opcode opcode, ByteView body) {
  std::string frame;
  wire::append_request_frame(frame, 0, opcode, body);
  return frame;
}

Connection::Connection(const Settings& settings)
    : frame_bytes_max_(settings.frame_bytes_max),
      auth_bodies_(settings.auth_bodies),
      timeout_ms_(settings.timeout_ms),
      last_zxid_(settings.last_zxid_seen) {
  ensure(settings.frame_bytes_max <= limits::frame_bytes_ceiling,
         "the frame size limit is at most frame_bytes_ceiling");
  wire::append_connect_frame(output_, {.last_zxid_seen = settings.last_zxid_seen,
                                       .timeout_ms = settings.timeout_ms,
                                       .session = settings.session,
                                       .password = settings.password});
}

std::int32_t Connection::take_xid() {
  const std::int32_t xid = next_xid_;
  // Wrap around to 1, because negative xids are reserved (protocol 2.1).
  next_xid_ = xid == std::numeric_limits<std::int32_t>::max() ? 1 : xid + 1;
  return xid;
}

std::int32_t Connection::submit(wire::Opcode opcode, ByteView body, std::uint64_t tag) {
  ensure(stage_ == Stage::open, "requests are submitted only while the session is open");
  const std::int32_t xid = take_xid();
  pending_.push_back(Pending{.xid = xid, .tag = tag});
  wire::append_request_frame(output_, xid, opcode, body);
  sent_since_tick_ = true;
  return xid;
}

std::int32_t Connection::submit_frame(ByteView frame, std::uint64_t tag) {
  ensure(stage_ == Stage::open, "requests are submitted only while the session is open");
  ensure(frame.size() >= frame_prefix_bytes, "a frame has a length and a header");
  const std::int32_t xid = take_xid();
  pending_.push_back(Pending{.xid = xid, .tag = tag});
  const std::size_t start = output_.size();
  output_.append(frame);
  formats::put_big(output_.data() + start + xid_offset, xid);
  sent_since_tick_ = true;
  return xid;
}

std::int32_t Connection::submit_close(std::uint64_t tag) {
  const std::int32_t xid = submit(wire::Opcode::close_session, {}, tag);
  stage_ = Stage::closing;
  return xid;
}

void Connection::receive(ByteView bytes) {
  ensure(input_taken_ == input_.size(), "all earlier input is consumed before receive() is called again");
  if (failure_) {
    return;
  }
  heard_since_tick_ = heard_since_tick_ || !bytes.empty();
  input_taken_ = 0;
  if (kept_.empty()) {
    input_ = bytes;
    return;
  }
  kept_.append(bytes);
  input_ = kept_;
}

void Connection::keep_rest() {
  if (input_.data() == kept_.data()) {
    kept_.erase(0, input_taken_);
  } else {
    kept_.assign(input_.substr(input_taken_));
  }
  input_ = {};
  input_taken_ = 0;
}

bool Connection::next(Incoming& into) {
  while (!failure_) {
    const ByteView rest = input_.substr(input_taken_);
    if (rest.size() < length_bytes) {
      break;
    }
    const std::int32_t length = wire::Reader(rest).read_int();
    if (length < 0 || static_cast<std::size_t>(length) > frame_bytes_max_) {
      return fail_with(ErrorCode::invalid, "the server sent a frame of " + std::to_string(length) + " bytes; at most " +
                                               std::to_string(frame_bytes_max_) + " are allowed");
    }
    const std::size_t frame_bytes = length_bytes + static_cast<std::size_t>(length);
    if (rest.size() < frame_bytes) {
      break;
    }
    input_taken_ += frame_bytes;
    if (take_frame(rest.substr(length_bytes, frame_bytes - length_bytes), into)) {
      return true;
    }
  }
  keep_rest();
  return false;
}

bool Connection::take_frame(ByteView frame, Incoming& into) {
  if (stage_ == Stage::handshake) {
    return take_handshake(frame, into);
  }
  const std::optional<wire::ServerMessage> message = wire::decode_server_message(frame);
  if (!message) {
    return fail_with(ErrorCode::invalid,
                     "the server sent a reply of " + std::to_string(frame.size()) + " bytes, shorter than its header");
  }
  const Reply header{.xid = message->xid, .zxid = message->zxid, .error = message->error, .body = message->body};
  // The zxids in a session's reply headers never decrease (protocol 2.2). 0 and -1 stand for "none".
  if (raw(header.zxid) > 0 && header.xid != event_xid) {
    if (header.zxid < last_zxid_) {
      return fail_with(ErrorCode::invalid, "the server's zxid went backwards: zxid " +
                                               std::to_string(raw(header.zxid)) + " after " +
                                               std::to_string(raw(last_zxid_)));
    }
    last_zxid_ = header.zxid;
  }
  if (header.xid == wire::ServerMessage::xid_of_auth && !auth_bodies_.empty()) {
    return header.error != 0 && fail_with(ErrorCode::refused, "the server refused a credential or the read level");
  }
  if (header.xid == ping_xid) {
    if (pings_pending_ == 0) {
      return fail_with(ErrorCode::invalid, "the server answered a ping that was never sent");
    }
    --pings_pending_;
    return false;
  }
  return header.xid == event_xid ? take_event(header, into) : take_reply(header, into);
}

bool Connection::take_handshake(ByteView frame, Incoming& into) {
  const std::optional<wire::SessionGrant> grant = wire::decode_session_grant(frame);
  if (!grant) {
    return fail_with(ErrorCode::invalid, "cannot decode the server's handshake response");
  }
  if (grant->is_refusal()) {
    return fail_with(ErrorCode::refused, "the server refused the session: expired, or the password is wrong");
  }
  stage_ = Stage::open;
  session_ = grant->session;
  timeout_ms_ = grant->timeout_ms;
  for (const std::string& body : auth_bodies_) {
    wire::append_request_frame(output_, wire::ServerMessage::xid_of_auth, wire::Opcode::auth, body);
  }
  into = SessionOpened{.session = session_, .timeout_ms = timeout_ms_, .password = grant->password};
  return true;
}

bool Connection::take_reply(const Reply& header, Incoming& into) {
  if (pending_.empty()) {
    return fail_with(ErrorCode::invalid,
                     "the server sent a reply, xid " + std::to_string(header.xid) + ", while no request was pending");
  }
  const Pending expected = pending_.front();
  if (header.xid != expected.xid) {
    return fail_with(ErrorCode::invalid, "the server answered xid " + std::to_string(header.xid) + " where xid " +
                                             std::to_string(expected.xid) + " was expected");
  }
  pending_.pop_front();
  if (header.error == error_session_expired) {
    stage_ = Stage::closing;
  }
  Reply reply = header;
  reply.tag = expected.tag;
  into = reply;
  return true;
}

bool Connection::take_event(const Reply& header, Incoming& into) {
  const std::optional<wire::Notification> event = wire::decode_notification(header.body);
  if (!event) {
    return fail_with(ErrorCode::invalid, "cannot decode a watch event from the server");
  }
  into = WatchEvent{.zxid = header.zxid, .type = event->type, .state = event->state, .path = event->path};
  return true;
}

bool Connection::fail_with(ErrorCode code, std::string message) {
  failure_ = Error{.code = code, .message = std::move(message)};
  stage_ = Stage::failed;
  input_taken_ = input_.size();
  return false;
}

void Connection::sent(std::size_t bytes) {
  ensure(bytes <= output_.size() - output_sent_, "the bytes reported as sent do not exceed the pending output");
  output_sent_ += bytes;
  if (output_sent_ == output_.size()) {
    output_.clear();
    output_sent_ = 0;
  }
}

void Connection::tick(MonoTime now) {
  if (failure_) {
    return;
  }
  if (std::exchange(sent_since_tick_, false)) {
    last_sent_ = now;
  }
  if (std::exchange(heard_since_tick_, false)) {
    last_heard_ = now;
  }
  const std::int64_t third_us = std::int64_t{timeout_ms_} * 1000 / 3;
  if (elapsed_us(last_heard_, now) >= 2 * third_us) {
    (void)fail_with(ErrorCode::io, "the server has been silent for two thirds of the session's timeout");
    return;
  }
  if (stage_ == Stage::open && pings_pending_ == 0 && elapsed_us(last_sent_, now) >= third_us) {
    wire::append_request_frame(output_, ping_xid, wire::Opcode::ping, {});
    ++pings_pending_;
    last_sent_ = now;
  }
}

}  // namespace quorate::client
