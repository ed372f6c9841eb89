#include "simulation/sim/incidents/client.hpp"

#include <array>

#include "zookeeper/wire/zookeeper/access_requests.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::sim::incidents {

bool Client::connect(Machine& machine) {
  constexpr std::int32_t timeout_ms = 40'000;
  if (machine.member() == nullptr) {
    return false;
  }
  machine_ = &machine;
  life_ = machine.lives();
  connection_ = machine.member()->front().open("10.0.0.1", 5000, machine.member()->now());
  // With 0 as the last seen zxid, only the end of its session keeps a former lock holder out.
  const std::string reply = call(connect_frame(timeout_ms, credentials_, Zxid{})).value_or("");
  wire::Reader reader(reply);
  reader.read_int();
  if (reader.read_int() <= 0 || !reader.ok()) {
    return false;
  }
  credentials_.session = static_cast<SessionId>(reader.read_long());
  credentials_.password = reader.read_buffer();
  return true;
}

std::optional<std::int64_t> Client::create(const std::string& path, tree::CreateMode mode) {
  const std::array acl{tree::AclEntry{tree::permission::all, {"world", "anyone"}}};
  return ask(wire::Opcode::create, wire::encode_create({.path = path, .data = path, .acl = acl, .mode = mode}));
}

std::optional<std::int64_t> Client::change_access(const tree::AccessChange& change) {
  return ask(wire::Opcode::auth, auth_body("digest", super_secret))
             ? ask(wire::Opcode::change_access, wire::encode_access_change(change))
             : std::nullopt;
}

std::optional<std::int64_t> Client::ask(wire::Opcode opcode, const std::string& body) {
  const std::string reply = call(request_frame(++xid_, opcode, body)).value_or("");
  wire::Reader reader(reply);
  const bool is_own = reader.read_int() == xid_;
  const std::int64_t zxid = reader.read_long();
  return is_own && reader.read_int() == 0 && reader.ok() ? std::optional(zxid) : std::nullopt;
}

std::optional<std::string> Client::call(const std::string& frame) {
  constexpr std::int64_t poll_ms = 10;
  constexpr int polls_max = 500;
  for (int poll = 0; poll < polls_max && machine_ != nullptr && machine_->lives() == life_; ++poll) {
    MemberProcess& member = *machine_->member();
    if (poll == 0) {
      member.front().receive(connection_, frame, member.now());
      member.wake();
    } else if (const std::string reply(member.front().outgoing(connection_)); !reply.empty()) {
      member.front().sent(connection_, reply.size());
      return reply.substr(sizeof(std::int32_t));
    }
    site_.run(poll_ms);
  }
  return std::nullopt;
}

}  // namespace quorate::sim::incidents
