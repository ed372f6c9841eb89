// Service without a leader (protocol 8.7, readonlymode.enabled): a client that says it may be served so gets a session
// of this server alone, reads what is applied here, and is let go when there is a leader again.

#include <algorithm>
#include <cstring>

#include "replica/front/front_state.hpp"
#include "wire/jute.hpp"
#include "wire/replies.hpp"

namespace quorate::replica {
namespace {

// The top byte of a replicated session's id is never 0, so none has a number like these (protocol 1.6).
constexpr std::uint64_t local_session_bits = (std::uint64_t{1} << 56U) - 1;

SessionId session_from(const tree::Password& chance) {
  std::uint64_t number = 0;
  std::memcpy(&number, chance.data(), sizeof(number));
  return SessionId{static_cast<std::int64_t>((number & local_session_bits) | 1U)};
}

}  // namespace

bool Front::State::lacks_leader_since(MonoTime since) const {
  return after_ms(since, std::min(config.min_session_timeout_ms / 2, config.sync_limit_ms)) <= now;
}

// A server that has just begun, or stood still, gets the time to find a leader first.
bool Front::State::is_read_only() const {
  return config.serves_read_only && leader_contact && lacks_leader_since(std::max(*leader_contact, awake_since));
}

// Nothing is kept of these sessions: their numbers tell their passwords, so they can be resumed as long as this process
// lives.
void Front::State::begin_read_only(Connection& connection, const wire::ConnectRequest& wanted) {
  connection.with_read_only_flag = true;
  if (wanted.last_zxid_seen > tree->last_zxid()) {
    begin_close(connection, CloseReason::client_is_ahead);
    return;
  }
  const SessionId session = wanted.session == SessionId{} ? session_from(make_password()) : wanted.session;
  const tree::Password password = password_of(session);
  if (static_cast<std::uint64_t>(raw(session)) > local_session_bits) {
    begin_close(connection, CloseReason::no_leader);  // It is the cluster's, and may go on elsewhere.
    return;
  }
  if (wanted.session != SessionId{} && !std::ranges::equal(wanted.password, password)) {
    refuse_session(connection);
    return;
  }
  connection.is_read_only = true;
  connection.read_level = ReadLevel::session;  // There is no leader to ask, whatever the server's default is.
  connection.phase = Phase::serving;
  connection.session = session;
  connection.touched = now;
  connection.last_zxid = tree->last_zxid();
  const std::size_t before = connection.output.bytes().size();
  wire::encode_connect_reply(
      connection.output.bytes(),
      {.timeout_ms = connection.timeout_ms, .session = session, .password = password, .is_read_only = true});
  queued_output(connection, before);
  credentials_changed(connection);
  ++stats.sessions_connected;
  make_ready(connection);
}

// False: it is a read, or whatever else does not need a leader.
bool Front::State::refuse_without_leader(Connection& connection, const wire::RequestHeader& header,
                                         const wire::OpcodeInfo& info) {
  if (info.op_class != wire::OpClass::write && info.op_class != wire::OpClass::barrier) {
    return false;
  }
  const bool says_goodbye = info.opcode == wire::Opcode::close_session;
  answer_status(connection, header.xid, says_goodbye ? tree::Status::ok : tree::Status::not_read_only);
  if (says_goodbye) {
    begin_close(connection, CloseReason::session_closed);
  }
  return true;
}

// Once a second.
void Front::State::look_after_read_only() {
  if (!config.serves_read_only) {
    return;
  }
  for (const auto& connection : connections) {
    if (!connection->is_read_only || connection->phase != Phase::serving) {
      continue;
    }
    if (!leader_contact || !lacks_leader_since(*leader_contact)) {  // That it stood still has brought none.
      begin_close(*connection, CloseReason::leader_is_back);
    } else if (after_ms(connection->touched, connection->timeout_ms) < now) {
      begin_close(*connection, CloseReason::session_expired);
    }
  }
}

}  // namespace quorate::replica
