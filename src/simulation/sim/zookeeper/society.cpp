#include "simulation/sim/zookeeper/society.hpp"

#include <algorithm>

namespace quorate::sim {

bool Society::is_timed() const {
  return std::ranges::none_of(servers, [](ReplicaServer* server) { return server->clock().has_drifted(); });
}

bool Society::has_wishes() const {
  return std::ranges::any_of(
      wishes, [this](const Wish& wish) { return chronicle.may_come(wish.session, wish.xid, wish.generation); });
}

bool Society::may_change_members() const {
  const auto is_sound = [this](const raft::Member& member) {
    const ReplicaServer& server = *servers[raw(member.id) - 1];
    return server.incarnation() == member.incarnation_high && !server.is_out() && !server.is_in_doubt();
  };
  const auto leads = [](const ReplicaServer* server) {
    return server->is_serving() && server->core().role() == raft::Role::leader;
  };
  return !chronicle.members().configuration().members.empty() && std::ranges::any_of(servers, leads) &&
         std::ranges::all_of(servers, [&](const ReplicaServer* server) {
           return !leads(server) || std::ranges::all_of(server->core().configuration().members, is_sound);
         });
}

}  // namespace quorate::sim
