#include "zookeeper/replica/front/auth/authenticator.hpp"

#include <algorithm>
#include <string>
#include <variant>

#include "support/base/text.hpp"
#include "support/base/utf8.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"
#include "zookeeper/replica/front/common/amplification.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::replica {
namespace {

// The size limit for one connection's credentials. The log decoder accepts more, because existing logs may hold larger
// credentials.
constexpr std::size_t connection_credentials_bytes_max = 8U << 10;
static_assert(connection_credentials_bytes_max <= limits::credentials_bytes_max);

// The limit on SASL requests per connection. An exchange takes at most four, but a client that does not notice that the
// exchange has ended (kazoo) would keep sending forever.
constexpr std::uint32_t sasl_requests_max = 10;

template <class Packet>
std::optional<Packet> decode_login(wire::Opcode opcode, ByteView body) {
  wire::DecodeScratch scratch;
  wire::Request request;
  const bool is_valid = wire::decode_request(opcode, body, scratch, request) == tree::Status::ok;
  return is_valid ? std::optional(std::get<Packet>(request)) : std::nullopt;
}

}  // namespace

void Authenticator::handle_auth(Connection& connection, std::int32_t xid, ByteView body) {
  const auto packet = decode_login<wire::AuthRequest>(wire::Opcode::auth, body);
  if (!packet) {
    closer_.close_malformed(connection, CloseReason::malformed_request);
  } else if (packet->scheme == lead_scheme) {
    request_leader(connection, xid, packet->auth);
  } else if (packet->scheme == "ensemble" && config_.ensemble_names) {
    check_ensemble_name(connection, xid, packet->auth);
  } else if (packet->scheme == "digest" && config_.digest_enabled && !is_null(packet->auth)) {
    handle_digest(connection, xid, packet->auth);
  } else if (packet->scheme == read_level_scheme) {
    const std::optional<ReadLevel> level = parse_read_level(packet->auth);
    if (level && *level != connection.barrier.level) {
      connection.barrier.level = *level;
      // Earlier read barriers may not give the guarantee of the new read level, so forget them.
      connection.barrier.covered_until = connection.barrier.requested_until = 0;
    }
    reply_to_auth(connection, xid, level.has_value(), CloseReason::auth_failed);
  } else {
    // The address and the certificate became credentials when the client connected, so there is nothing to add.
    const bool has_certificate = packet->scheme == "x509" && connection.auth.credentials.has_scheme("x509");
    reply_to_auth(connection, xid, packet->scheme == "ip" || has_certificate, CloseReason::auth_failed);
  }
}

// Sends ok, or sends AuthFailed and closes the connection. Clients do not retry after AuthFailed (gotcha 33), which
// also suits credentials that exceed the limits, because a retry would fail too.
void Authenticator::reply_to_auth(Connection& connection, std::int32_t xid, bool is_accepted, CloseReason otherwise) {
  replies_.send_header(connection, {.xid = xid, .status = is_accepted ? tree::Status::ok : tree::Status::auth_failed});
  if (!is_accepted) {
    fail(connection, otherwise);
  }
}

void Authenticator::fail(Connection& connection, CloseReason reason) {
  ++stats_.auth_failed;
  closer_.close(connection, reason);
}

// Handles a request to transfer the leadership. It comes as an auth packet, because every client library can send those
// with arbitrary data.
void Authenticator::request_leader(Connection& connection, std::int32_t xid, ByteView server) {
  const auto members = tree_.find(tree::members_path);
  const auto id = parse_number<std::uint64_t>(server);
  const bool is_number = id && *id <= server_id_max;
  tree::Status status = is_number ? tree::Status::ok : tree::Status::bad_arguments;
  if (!members ||
      !may_use(tree_, connection.credentials(), tree::members_path, members->acl, tree::permission::write)) {
    status = tree::Status::no_auth;
  } else if (is_number) {
    wanted_leader_ = node_id(*id);
  }
  replies_.send_header(connection, {.xid = xid, .status = status});
}

// Handles the auth scheme "ensemble", with which a client checks that it has reached the intended cluster. No
// credential is added (protocol 6.6).
void Authenticator::check_ensemble_name(Connection& connection, std::int32_t xid, ByteView name) {
  const std::vector<std::string>& names = *config_.ensemble_names;
  if (name.empty() || names.empty()) {
    ++stats_.ensemble_names_skipped;
  } else if (std::ranges::find(names, name) != names.end()) {
    ++stats_.ensemble_names_accepted;
  } else {
    // Close without a reply. Clients give up after AuthFailed, but try their next server after a disconnect.
    ++stats_.ensemble_names_refused;
    closer_.close(connection, CloseReason::wrong_ensemble);
    return;
  }
  replies_.send_header(connection, {.xid = xid});
}

void Authenticator::handle_digest(Connection& connection, std::int32_t xid, ByteView secret) {
  std::string storage;
  const std::string id = digest_id(as_utf8(secret, storage), config_.digest_algorithm);  // Protocol 6.3.
  const bool is_super =
      is_super_digest_ ? is_super_digest_(id) : !config_.super_digest.empty() && id == config_.super_digest;
  HeldLogins::Digest login{.xid = xid, .identity = {.scheme = "digest", .id = id, .is_super = is_super}};
  // An oversized id is refused without delay, which bounds the memory of the delayed logins.
  const bool is_limited = digest_limit_ && id.size() <= connection_credentials_bytes_max;
  const std::optional<MonoTime> turn =
      is_limited ? digest_limit_(connection.ip, connection.session.id, login.identity, clock_.now()) : clock_.now();
  if (!turn) {
    fail(connection, CloseReason::auth_limit);
  } else if (*turn > clock_.now()) {
    connection.auth.awaits_login = true;
    held_logins_.hold({.connection = connection.self, .turn = *turn, .outcome = std::move(login)});
  } else {
    finish_digest(connection, login);
  }
}

void Authenticator::finish_digest(Connection& connection, const HeldLogins::Digest& login) {
  const bool fits = try_add(connection, login.identity);
  reply_to_auth(connection, login.xid, fits && !tree_.access().is_revoked(connection.credentials()),
                fits ? CloseReason::revoked : CloseReason::too_many_credentials);
}

void Authenticator::handle_sasl(Connection& connection, std::int32_t xid, ByteView body) {
  const auto packet = decode_login<wire::SaslRequest>(wire::Opcode::sasl, body);
  if (!packet) {
    closer_.close_malformed(connection, CloseReason::malformed_request);
    return;
  }
  Connection::Auth& auth = connection.auth;
  auth.sasl_xid = xid;
  ++auth.sasl_requests;
  if (!config_.has_sasl) {
    reply_to_sasl(connection, tree::Status::ok, null_bytes);
    return;
  }
  if (packet->token.size() > sasl_token_bytes_max) {
    fail(connection, CloseReason::auth_limit);
    return;
  }
  const bool is_first = !auth.sasl_deadline;
  if (is_first) {
    auth.sasl_deadline = after_ms(clock_.now(), config_.handshake_timeout_ms);
    sasl_deadlines_.push_back({.connection = connection.self, .at = *auth.sasl_deadline});
  }
  auth.awaits_sasl = true;
  sasl_tokens_.push_back({.connection = connection.self,
                          .peer_ip = connection.ip,
                          .session = connection.session.id,
                          .bytes = std::string(packet->token),
                          .is_first = is_first});
}

void Authenticator::answer_sasl(Connection& connection, const SaslAnswer& answer) {
  if (!connection.is_serving() || !std::exchange(connection.auth.awaits_sasl, false)) {
    return;
  }
  if (answer.kind != SaslAnswer::Kind::challenge) {
    connection.auth.sasl_deadline.reset();
  }
  if (answer.turn > clock_.now()) {
    connection.auth.awaits_login = true;
    held_logins_.hold({.connection = connection.self, .turn = answer.turn, .outcome = answer});
  } else {
    finish_sasl_step(connection, answer);
  }
  table_.make_ready(connection);
}

void Authenticator::finish_sasl_step(Connection& connection, const SaslAnswer& answer) {
  switch (answer.kind) {
    case SaslAnswer::Kind::challenge:
      reply_to_sasl(connection, tree::Status::ok, answer.token);
      break;
    case SaslAnswer::Kind::accepted:
      if (!add_identity(connection, answer.identity)) {
        break;
      }
      if (tree_.access().is_revoked(connection.credentials())) {
        reply_to_auth(connection, connection.auth.sasl_xid, false, CloseReason::revoked);
      } else {
        // The Java client treats a null token as the end of a GSSAPI exchange.
        reply_to_sasl(connection, tree::Status::ok, answer.token.empty() ? null_bytes : ByteView(answer.token));
      }
      break;
    case SaslAnswer::Kind::rejected:
      if (std::ranges::count(config_.enforced_schemes, "sasl") > 0) {
        reply_to_sasl(connection, tree::Status::session_closed_require_auth, null_bytes);
      } else if (config_.keeps_failed_sasl_clients) {
        ++stats_.auth_failed;
        reply_to_sasl(connection, tree::Status::ok, null_bytes);
      } else {
        reply_to_sasl(connection, tree::Status::auth_failed, null_bytes);
      }
      break;
    case SaslAnswer::Kind::limited:
      closer_.close(connection, CloseReason::auth_limit);
      break;
  }
}

void Authenticator::reply_to_sasl(Connection& connection, tree::Status status, ByteView token) {
  const wire::ReplyHeader header{.xid = connection.auth.sasl_xid, .status = status};
  replies_.send_encoded(connection, [&](std::string& out) { wire::encode_sasl_reply(out, header, token); });
  if (status != tree::Status::ok || connection.auth.sasl_requests >= sasl_requests_max) {
    fail(connection, CloseReason::auth_failed);
  }
}

void Authenticator::finish_due_logins() {
  while (const std::optional<HeldLogins::Login> login = held_logins_.take_due(clock_.now())) {
    Connection* connection = table_.find(login->connection);
    if (connection == nullptr || !connection->is_serving()) {
      continue;
    }
    connection->auth.awaits_login = false;
    if (const auto* held = std::get_if<HeldLogins::Digest>(&login->outcome)) {
      finish_digest(*connection, *held);
    } else {
      finish_sasl_step(*connection, std::get<SaslAnswer>(login->outcome));
    }
    table_.make_ready(*connection);
  }
}

void Authenticator::tick() {
  while (!sasl_deadlines_.empty() && sasl_deadlines_.front().at <= clock_.now()) {
    Connection* connection = table_.find(sasl_deadlines_.pop_front().connection);
    if (connection != nullptr && connection->is_serving() && connection->auth.sasl_deadline &&
        *connection->auth.sasl_deadline <= clock_.now()) {
      fail(*connection, CloseReason::auth_limit);
    }
  }
  // Keep alive the sessions whose login is delayed, because most clients send no pings until their login is answered.
  for (const auto& [slot, login] : held_logins_.by_slot()) {
    if (Connection* connection = table_.find(login.connection); connection != nullptr && connection->is_serving()) {
      table_.keep_alive(*connection);
    }
  }
}

bool Authenticator::add_identity(Connection& connection, const VerifiedIdentity& identity) {
  const bool fits = try_add(connection, identity);
  if (!fits) {
    fail(connection, CloseReason::too_many_credentials);
  }
  return fits;
}

bool Authenticator::try_add(Connection& connection, const VerifiedIdentity& identity) {
  Credentials extended = connection.auth.credentials;
  extended.add(identity.scheme, identity.id);
  if (identity.is_super) {
    extended.add("super", "");
  }
  if (!identity.permit.empty()) {
    extended.add("quorate", identity.permit);
  }
  const std::size_t bytes = wire::credentials_bytes(extended.view());
  if (bytes > connection_credentials_bytes_max || extended.view().size() > credentials_max) {
    return false;
  }
  connection.auth.credentials = extended;
  connection.auth.credentials_bytes = bytes;
  if (connection.is_serving()) {
    apply_credentials(connection);
  }
  return true;
}

void Authenticator::report_login(const Connection& connection) {
  if (!connection.is_serving() || connection.session.is_read_only || connection.credentials().size() == 1) {
    return;
  }
  // Credentials only grow, so a flood of logins needs only its last report.
  if (!logins_.empty() && logins_.back().session == connection.session.id) {
    logins_.pop_back();
  }
  logins_.push_back({.session = connection.session.id, .credentials = connection.auth.credentials});
}

void Authenticator::close_revoked() {
  const tree::AccessTable& access = tree_.access();
  if (std::exchange(checked_rules_, access.logins_digest()) == access.logins_digest()) {
    return;
  }
  for (const auto& connection : table_.slots()) {
    if (connection->is_client() && access.is_revoked(connection->credentials())) {
      report_login(*connection);
      closer_.close(*connection, CloseReason::revoked);
    }
  }
}

void Authenticator::apply_credentials(Connection& connection) {
  watches_.set_credentials(connection.watcher(), connection.credentials());
  replies_.sample().note_login(connection);
  withheld_.note_login(connection);
  report_login(connection);
  const auto has_scheme = [&](const std::string& scheme) { return connection.auth.credentials.has_scheme(scheme); };
  connection.auth.is_authenticated =
      config_.enforced_schemes.empty() || std::ranges::any_of(config_.enforced_schemes, has_scheme);
}

}  // namespace quorate::replica
