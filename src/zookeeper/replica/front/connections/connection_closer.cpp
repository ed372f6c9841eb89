#include "zookeeper/replica/front/connections/connection_closer.hpp"

#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {
namespace {

constexpr ConnectionRef departed_client{.slot = UINT32_MAX};  // The sender of a closeSession whose socket is gone.

}  // namespace

void ConnectionCloser::close(Connection& connection, CloseReason reason) {
  if (connection.phase == Phase::closing) {
    return;
  }
  const bool has_submitted = !connection.writes.unanswered.empty() || connection.phase == Phase::connecting;
  if (reason == CloseReason::no_leader && has_submitted) {
    // Withdraw the connection's pending writes. If they were resent when a leader is back, they could overwrite newer
    // data that the client has since written through another server.
    farewells_.push_back({.kind = wire::CommandKind::abandoned, .connection = connection.self, .request = {}});
  }
  release(connection, reason);
  connection.phase = Phase::closing;
  connection.closing.reason = reason;
  flow_.recount(connection);
  table_.notify_shell(connection);
}

void ConnectionCloser::close_malformed(Connection& connection, CloseReason reason) {
  ++stats_.malformed_closed;
  close(connection, reason);
}

void ConnectionCloser::close_all_clients(CloseReason reason) {
  for (const auto& connection : table_.slots()) {
    if (connection->is_client()) {
      close(*connection, reason);
    }
  }
}

// A connection without a port is the console's own, and has no other server to go to.
void ConnectionCloser::shed(const std::function<bool()>& is_chosen) {
  for (const auto& connection : table_.slots()) {
    if (connection->is_serving() && connection->port != 0 && is_chosen()) {
      close(*connection, CloseReason::shed);
    }
  }
}

void ConnectionCloser::on_socket_closed(Connection& connection) {
  --stats_.connections;
  stats_.clients_vanished += connection.is_serving() ? 1U : 0U;
  // A client may send closeSession and disconnect at once. Submit that request anyway, or the session's ephemerals
  // would remain for a whole timeout.
  if (const std::optional<std::int32_t> xid = find_close_session(connection)) {
    farewells_.push_back({.kind = wire::CommandKind::client_request,
                          .connection = departed_client,
                          .session = connection.session.id,
                          .generation = connection.session.generation,
                          .xid = *xid,
                          .opcode = wire::Opcode::close_session,
                          .request = {}});
  }
  release(connection, CloseReason::none);
  table_.retire(connection);
  connection.reads.watches_being_set.reset();
  connection.reads.listing.reset();
  connection.output.release();
  flow_.recount(connection);
}

// The xid of a closeSession in the input that has no other write before it.
std::optional<std::int32_t> ConnectionCloser::find_close_session(const Connection& connection) const {
  if (!connection.is_serving() || connection.session.is_read_only || connection.receiving.is_closed) {
    return std::nullopt;
  }
  ByteView rest = connection.input.view();
  while (const std::optional<ByteView> frame = next_frame(rest, config_)) {
    const wire::OpcodeInfo* info = request_in(*frame, config_);
    if (info == nullptr || info->op_class == wire::OpClass::write) {
      const bool is_close = info != nullptr && info->opcode == wire::Opcode::close_session;
      return is_close ? std::optional(wire::Reader(*frame).read_int()) : std::nullopt;
    }
  }
  return std::nullopt;
}

void ConnectionCloser::release(Connection& connection, CloseReason reason) {
  disconnects_.record(connection, reason, clock_.now());
  while (!connection.writes.unanswered.empty()) {
    flow_.pop_unanswered(connection);
  }
  connection.writes.unanswered.reset();
  connection.writes.refused_reads.clear();
  table_.unbind_session(connection);
  flow_.release_oversized(connection);
  if (submissions_.empty()) {
    connection.input.release();
  } else {
    kept_inputs_.push_back(connection.self.slot);
  }
}

void ConnectionCloser::submit_farewells() {
  submissions_.insert(submissions_.end(), farewells_.begin(), farewells_.end());
  farewells_.clear();
}

bool ConnectionCloser::is_wanted(const Submission& submission) const {
  const Connection* connection = table_.find(submission.connection);
  return (connection != nullptr && connection->is_client()) || submission.connection == departed_client ||
         submission.kind == wire::CommandKind::abandoned;
}

void ConnectionCloser::free_inputs() {
  for (const std::uint32_t slot : kept_inputs_) {
    Connection& connection = *table_.slots()[slot];
    if (connection.phase == Phase::closing || connection.phase == Phase::dead) {
      connection.input.release();
      flow_.recount(connection);
    }
  }
  kept_inputs_.clear();
}

std::vector<SessionClient> ConnectionCloser::clients_of(std::span<const SessionId> sessions) const {
  std::vector<SessionClient> clients;
  for (const SessionId session : sessions) {
    if (const Connection* holder = table_.holder_of(session)) {
      clients.push_back(client_of(*holder));
    }
  }
  disconnects_.find(sessions, clients);
  return clients;
}

}  // namespace quorate::replica
