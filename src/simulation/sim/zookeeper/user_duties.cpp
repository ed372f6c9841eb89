// The administrative requests of User: changes of the membership and of ACLs.

#include <cstdint>
#include <fmt/format.h>
#include <string>

#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "simulation/sim/plan/quorum_scenarios.hpp"
#include "simulation/sim/zookeeper/user.hpp"

namespace quorate::sim {
namespace {

using wire::Opcode;

}  // namespace

// F-501: sends a random reconfig, which adds voters or observers, or removes servers. Callers send it last in a batch,
// because it would hold up any request behind it.
void User::change_members() {
  const std::string members(tree::members_path);
  ask(Opcode::add_watch, members, watch_body(members, 0));
  ask(Opcode::get_data, members, read_body(members, false));
  const auto draw = [this] { return NodeId{1 + static_cast<std::uint32_t>(prng_.below(society_.servers.size()))}; };
  const auto line_of = [this](NodeId id) {
    const raft::MemberRole role = prng_.chance(1, 4) ? raft::MemberRole::learner : raft::MemberRole::voter;
    return fmt::format("server.{}={}", raw(id), place_of(id, role));
  };
  const std::string joining = line_of(draw());
  const std::string leaving = std::to_string(raw(draw()));
  std::string all;
  for (const ReplicaServer* server : society_.servers) {
    all += prng_.chance(1, 4) ? "" : (all.empty() ? "" : ",") + line_of(server->id());
  }
  const bool has_groups = society_.around.knobs.has_groups;
  if (has_groups) {
    all += formats::group_lines(draw_groups(formats::quorums_of(node::parse_servers(all), {}).voters, prng_));
  }
  const std::uint64_t form = has_groups && prng_.chance(1, 2) ? 3 : prng_.below(4);
  const ZnodeVersion* known = society_.chronicle.find(members, witness_.seen());
  const std::int64_t version = prng_.chance(1, 2) || known == nullptr ? -1 : raw(known->stat.mzxid);
  const Request& request = ask(Opcode::reconfig, "",
                               reconfig_body(form == 0 || form == 1 ? ByteView(joining) : null_bytes,
                                             form == 1 || form == 2 ? ByteView(leaving) : null_bytes,
                                             form == 3 ? ByteView(all) : null_bytes, version));
  const tree::testing::ModelSession* session = society_.chronicle.find_session(credentials_.session);
  if (session != nullptr) {
    society_.wishes.push_back({.session = credentials_.session, .xid = request.xid, .generation = session->generation});
  }
}

// Sets unique, short-lived ACLs, to test that ACLs can come and go while a snapshot is being taken (protocol 6). This
// function uses no random numbers, so that enabling it does not change the client's other requests.
void User::set_acls() {
  constexpr std::uint64_t paths = 5;
  constexpr std::uint64_t deeds = 4;
  const std::uint64_t turn = ++last_acl_;
  const std::string path = fmt::format("/a{}", turn % paths);
  const std::string guest = fmt::format("guest{}:{}", number_, turn);
  switch (turn % deeds) {
    case 0:
      ask(Opcode::remove, "", delete_body(path, -1));
      break;
    case 1:
      ask(Opcode::create, "", create_body(path, "", tree::CreateMode::persistent, guest));
      break;
    default:
      ask(Opcode::set_acl, "", set_acl_body(path, guest, -1));
      break;
  }
  ask(Opcode::get_acl, path, path_body(path));
}

}  // namespace quorate::sim
