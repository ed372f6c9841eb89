#include "simulation/sim/routine/operator_session.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/zookeeper/witness.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::sim {
namespace {

constexpr std::int32_t session_timeout_ms = 10'000;
constexpr std::int64_t pulse_interval_us = 50'000;
constexpr std::int64_t ping_interval_us = 500'000;
constexpr std::int64_t silence_us_max = 2'000'000;
constexpr std::int64_t call_us_max = 50'000'000;
constexpr std::int32_t login_xid = -4;

}  // namespace

OperatorSession::OperatorSession(Fleet& fleet, std::vector<ReplicaServer*> servers, Prng prng)
    : fleet_(fleet), servers_(std::move(servers)), prng_(prng) {
  pulse();
}

void OperatorSession::pulse() {
  Scheduler& scheduler = fleet_.around().scheduler;
  if (is_closing_) {
    return;
  }
  scheduler.after(pulse_interval_us, [this] { pulse(); });
  if (connection_ == ConnectionId{}) {
    server_ = servers_[prng_.below(servers_.size())];
    connection_ = server_->connect(*this);
    heard_ = scheduler.now();
    server_->send(connection_, connect_frame(session_timeout_ms, credentials_, seen_));
  } else if (elapsed_us(heard_, scheduler.now()) > silence_us_max) {
    server_->hang_up(connection_);
    hung_up(connection_);
  } else if (is_connected_ && elapsed_us(pinged_, scheduler.now()) > ping_interval_us) {
    pinged_ = scheduler.now();
    send(wire::ping_xid, wire::Opcode::ping, "");
  }
}

void OperatorSession::send(std::int32_t xid, wire::Opcode opcode, const std::string& body) {
  server_->send(connection_, request_frame(xid, opcode, body));
}

void OperatorSession::hung_up(ConnectionId connection) {
  if (connection == connection_) {
    connection_ = {};
    is_connected_ = false;
    unread_.clear();
  }
}

void OperatorSession::receive(ConnectionId connection, ByteView bytes) {
  if (connection != connection_) {
    return;
  }
  heard_ = fleet_.around().scheduler.now();
  wire::Reader frames(unread_.append(bytes));
  std::size_t taken = 0;
  for (ByteView payload = frames.read_buffer(); frames.ok(); payload = frames.read_buffer()) {
    taken = frames.position();
    if (!is_connected_) {
      take_handshake(payload);
      continue;
    }
    const UserReply reply = parse_reply(payload);
    seen_ = std::max(seen_, reply.zxid);
    status_ = reply.xid == last_xid_ ? reply.status : status_;
  }
  unread_.erase(0, taken);
}

void OperatorSession::take_handshake(ByteView payload) {
  wire::Reader reader(payload.substr(2 * sizeof(std::int32_t)));
  const SessionId session{reader.read_long()};
  Judges& judges = fleet_.around().judges;
  if (judges.checks("I-413") && session == SessionId{}) {
    judges.violate("I-413", fmt::format("session {:x} has expired, although its client has kept trying every server",
                                        raw(credentials_.session)));
  }
  credentials_ = {.session = session, .password = std::string(reader.read_buffer())};
  is_connected_ = true;
  send(login_xid, wire::Opcode::auth, auth_body("digest", operator_secret));
}

std::optional<tree::Status> OperatorSession::call(wire::Opcode opcode, const std::string& body) {
  status_.reset();
  asked_on_ = {};
  fleet_.wait_until(call_us_max, [&] {
    if (!status_ && is_connected_ && std::exchange(asked_on_, connection_) != connection_) {
      send(++last_xid_, opcode, body);
    }
    return status_.has_value();
  });
  return status_;
}

void OperatorSession::demand(std::string_view what, wire::Opcode opcode, const std::string& body) {
  const std::optional<tree::Status> status = call(opcode, body);
  Judges& judges = fleet_.around().judges;
  if (judges.checks("I-417") && status != tree::Status::ok) {
    judges.violate("I-417", status ? fmt::format("{} fails with error {}", what, std::to_underlying(*status))
                                   : fmt::format("{} gets no reply", what));
  }
}

// If the request to close the session is lost, the session expires. The run waits for that expiry before it ends.
void OperatorSession::close() {
  is_closing_ = true;
  if (is_connected_) {
    send(++last_xid_, wire::Opcode::close_session, "");
  }
}

}  // namespace quorate::sim
