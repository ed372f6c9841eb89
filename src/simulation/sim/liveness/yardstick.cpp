#include "simulation/sim/liveness/yardstick.hpp"

#include <algorithm>

#include "simulation/sim/checkers/majority.hpp"

namespace quorate::sim {
namespace {

// by design, a sole voter whose file lists further voters serves only once a quorum of the listed voters has the
// data.
bool awaits_listed_voters(const Server& server, const raft::Configuration& configuration) {
  const auto lines = server.server_lines(server.deployment());
  return std::ranges::count(configuration.members, raft::MemberRole::voter, &raft::Member::role) == 1 &&
         std::ranges::count(lines, false, &formats::ServerLine::observer) > 1;
}

}  // namespace

bool Yardstick::is_sound(const Server& server) {
  const Wear& wear = server.wear();
  return server.has_joined() && !wear.is_in_doubt && !wear.faults.is_damaged && !wear.is_copy && !wear.is_lost &&
         !wear.was_flipped;
}

bool Yardstick::can_go_on(const MachineSet& core) const {
  return std::ranges::any_of(servers_,
                             [&](const auto& each) { return core.contains(each->id()) && can_win(*each, core); });
}

bool Yardstick::is_owed_writes(const Server& server) const {
  const NodeId id = server.id();
  const NodeId leader = around_.judges.reign(around_.judges.newest_reign()).leader;
  const auto has_it = [&](const raft::Configuration* configuration) { return is_member(*configuration, id); };
  return std::ranges::all_of(around_.judges.open_configurations(server.founding()), has_it) &&
         !around_.network.is_cut(id, leader) && !around_.network.is_cut(leader, id);
}

raft::LogId Yardstick::last_of(NodeId id) const {
  const LogModel& log = around_.judges.durable_log(id);
  return {.term = log.back().term, .index = log.last()};
}

// A candidate counts votes by the newest configuration in its own log, and gets the vote of each server whose log is
// not ahead of the candidate's log.
bool Yardstick::can_win(const Server& candidate, const MachineSet& core) const {
  const raft::Configuration* const stored = around_.judges.stored_configuration(candidate.id());
  const raft::Configuration& configuration = stored != nullptr ? *stored : candidate.founding();
  const auto votes = [&](NodeId id) {
    return core.contains(id) && is_member(configuration, id) && last_of(id) <= last_of(candidate.id());
  };
  return has_weight_in(configuration, candidate.id()) && votes(candidate.id()) &&
         holds_for_quorum(configuration, votes) && !awaits_listed_voters(candidate, configuration);
}

bool Yardstick::is_member(const raft::Configuration& configuration, NodeId id) const {
  const raft::Member* const member = raft::find_member(configuration, id);
  return member != nullptr && member->incarnation_high == servers_[raw(id) - 1]->incarnation();
}

}  // namespace quorate::sim
