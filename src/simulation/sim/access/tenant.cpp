#include "simulation/sim/access/tenant.hpp"

#include <array>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::sim {
namespace {

constexpr auto tenant_paths = std::to_array<std::string_view>({"/teams", "/teams/a", "/teams/ab", "/teams/a/x"});

std::string tenant_secret(std::uint64_t number) {
  return number == 0 ? std::string(operator_secret) : fmt::format("team{}:password", number);
}

}  // namespace

Tenant::Tenant(const Society& society, unsigned number, Prng prng) : society_(society), number_(number), prng_(prng) {
  pulse();
}

void Tenant::pulse() {
  constexpr std::int64_t pulse_us = 120'000;
  constexpr std::size_t unanswered_max = 8;
  if (connection_ != ConnectionId{} && (society_.is_over || prng_.chance(1, 20))) {
    server_->hang_up(connection_);
    hung_up(connection_);
  }
  if (society_.is_over) {
    return;
  }
  society_.around.scheduler.after(pulse_us, [this] { pulse(); });
  if (connection_ == ConnectionId{}) {
    connect();
  } else if (unanswered_.size() < unanswered_max) {
    use_znode();
    if (number_ == 0 || prng_.chance(1, 4)) {
      change_rule();
    }
    use_znode();
  }
}

void Tenant::connect() {
  constexpr std::int32_t timeout_ms = 4'000;
  server_ = society_.servers[prng_.below(society_.servers.size())];
  connection_ = server_->connect(*this);
  if (connection_ != ConnectionId{}) {
    server_->send(connection_, connect_frame(timeout_ms, Credentials{}, Zxid{}));
    ask(wire::Opcode::auth, auth_body("digest", tenant_secret(number_)));
  }
}

void Tenant::change_rule() {
  using enum tree::AccessRule::Kind;
  const std::string id = replica::digest_id(tenant_secret(1 + prng_.below(count - 1)), "SHA1");
  tree::AccessChange change{.rule = {.kind = static_cast<tree::AccessRule::Kind>(1 + prng_.below(5))}};
  tree::AccessRule& rule = change.rule;
  if (rule.kind != closed) {
    rule.identity =
        rule.is_grant() && prng_.chance(1, 10) ? tree::anyone : tree::Identity{.scheme = "digest", .id = id};
  }
  rule.target = rule.kind >= closed ? tenant_paths.at(prng_.below(tenant_paths.size())) : "";
  change.removes = prng_.chance(2, 3);
  ask(wire::Opcode::change_access, wire::encode_access_change(change));
}

void Tenant::use_znode() {
  const std::string path(tenant_paths.at(prng_.below(tenant_paths.size())));
  const std::uint64_t choice = prng_.below(6);
  if (number_ == 0) {
    ask(wire::Opcode::create, create_body(path, "", tree::CreateMode::persistent));
  } else if (choice == 0) {
    ask(wire::Opcode::create, create_body(path + "/lock", "", tree::CreateMode::ephemeral));
  } else if (choice == 1) {
    ask(wire::Opcode::remove, delete_body(path, -1));
  } else if (choice == 2) {
    ask(wire::Opcode::set_data, set_data_body(path, std::to_string(last_xid_), -1));
  } else {
    ask(choice == 3 ? wire::Opcode::exists : wire::Opcode::get_data, read_body(path, false), path);
  }
}

void Tenant::ask(wire::Opcode opcode, const std::string& body, const std::string& path) {
  unanswered_.push_back({.xid = ++last_xid_, .opcode = opcode, .path = path});
  server_->send(connection_, request_frame(last_xid_, opcode, body));
}

void Tenant::hung_up(ConnectionId connection) {
  if (connection == connection_) {
    connection_ = {};
    session_ = {};
    unread_.clear();
    unanswered_.clear();
  }
}

void Tenant::receive(ConnectionId connection, ByteView bytes) {
  if (connection != connection_) {
    return;
  }
  wire::Reader frames(unread_.append(bytes));
  std::size_t taken = 0;
  for (ByteView payload = frames.read_buffer(); frames.ok(); payload = frames.read_buffer()) {
    taken = frames.position();
    if (session_ == SessionId{}) {
      session_ = SessionId{wire::Reader(payload.substr(2 * sizeof(std::int32_t))).read_long()};
    } else {
      check_reply(payload);
    }
  }
  unread_.erase(0, taken);
}

void Tenant::check_reply(ByteView payload) {
  using enum tree::Status;
  wire::Reader reader(payload);
  if (unanswered_.empty() || reader.read_int() != unanswered_.front().xid) {
    return;  // A server that delays a request for a cap sends ping replies.
  }
  const Asked asked = unanswered_.front();
  unanswered_.pop_front();
  const Zxid zxid{reader.read_long()};
  const tree::Status status{reader.read_int()};
  changes_ += asked.opcode == wire::Opcode::change_access && status == ok ? 1U : 0U;
  refusals_ += status == no_auth ? 1U : 0U;
  refused_logins_ += status == auth_failed ? 1U : 0U;
  early_changes_ += status == unimplemented ? 1U : 0U;
  // only an upgrade may keep a feature from a client.
  if (society_.around.knobs.scenario != Scenario::upgrade && society_.around.judges.checks("R-121") &&
      status == unimplemented) {
    society_.around.judges.violate(
        "R-121", fmt::format("server {} refuses {} as unimplemented", raw(server_->id()), info_of(asked.opcode).name));
  }
  const Written* const written = society_.chronicle.find(zxid);
  const bool is_logged = written != nullptr && written->session == session_ && written->xid == asked.xid;
  const bool is_read = !asked.path.empty() && (status == ok || status == no_node || status == no_auth);
  if (!is_logged && !is_read && (status != ok || asked.opcode == wire::Opcode::auth)) {
    return;  // The request was refused before it ran.
  }
  const tree::Status expected = is_read ? expected_of_read(asked, zxid) : is_logged ? written->status : system_error;
  if (society_.around.judges.checks("A-103") && status != expected) {
    society_.around.judges.violate(
        "A-103", fmt::format("server {} answers {} of tenant {} at zxid {} with {}, and the model with {}",
                             raw(server_->id()), info_of(asked.opcode).name, number_, raw(zxid),
                             std::to_underlying(status), std::to_underlying(expected)));
  }
}

tree::Status Tenant::expected_of_read(const Asked& asked, Zxid zxid) const {
  const std::string id = replica::digest_id(tenant_secret(number_), "SHA1");
  const tree::Identity login{.scheme = "digest", .id = id};
  const tree::Right right = asked.opcode == wire::Opcode::exists ? tree::Right::exists : tree::Right::read;
  if (!society_.chronicle.access(zxid).permits({&login, 1}, asked.path, right)) {
    return tree::Status::no_auth;
  }
  return society_.chronicle.find(asked.path, zxid) != nullptr ? tree::Status::ok : tree::Status::no_node;
}

void Tenant::add_to(Report& report) const {
  report.goals["access rules changed"] += changes_;
  report.goals["access rules refused until the feature level has risen"] += early_changes_;
  report.goals["requests refused by access rules"] += refusals_;
  report.goals["revoked logins refused"] += refused_logins_;
}

}  // namespace quorate::sim
