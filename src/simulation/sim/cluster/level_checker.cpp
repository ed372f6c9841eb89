#include "simulation/sim/cluster/level_checker.hpp"

#include <fmt/format.h>

#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/formats/feature_level.hpp"
#include "simulation/sim/cluster/server.hpp"

namespace quorate::sim {

void LevelChecker::on_output(const node::Output& output) {
  if (around_.knobs.scenario != Scenario::upgrade) {
    return;
  }
  const raft::Core& core = self_.core();
  for (const raft::Entry& entry : output.append) {
    if (core.role() == raft::Role::leader && entry.term == core.term()) {
      const std::uint32_t level = formats::check_entry(self_.format(), entry)->feature_level;
      if (level > around_.knobs.held_level && level > self_.node().state().feature_level() &&
          entry.kind == raft::EntryKind::command) {
        check_raise(level);
      }
    }
  }
  // This comes last, because a greeting of this turn may have arrived after the entries were appended.
  for (const raft::Member& member : core.configuration().members) {
    if (is_connected_and_holds(member.id)) {
      known_holders_[member.id] = member.incarnation_high;
    } else if (self_.peers().port().is_connected(member.id)) {
      known_holders_.erase(member.id);
    }
  }
}

void LevelChecker::check_raise(std::uint32_t level) const {
  for (const raft::Member& member : self_.core().configuration().members) {
    const auto holder = known_holders_.find(member.id);
    const bool is_self = member.id == self_.id();
    const bool is_known = holder != known_holders_.end() && holder->second == member.incarnation_high;
    const bool is_in_the_way = is_self ? self_.holds_level()
                                       : servers_[raw(member.id) - 1]->has_always_held_level() ||
                                             (is_known && is_connected_and_holds(member.id));
    const bool is_unheard = is_in_the_way && !is_self && !is_known && level == formats::base_feature_level;
    if (around_.judges.checks("R-121", unless("unheard-pin", is_unheard)) && is_in_the_way) {
      around_.judges.violate("R-121",
                             fmt::format("server {} raises the feature level to {}, but server {} allows only {}",
                                         raw(self_.id()), level, raw(member.id), around_.knobs.held_level));
    }
  }
}

bool LevelChecker::is_connected_and_holds(NodeId id) const {
  const host::PeerPort& port = self_.peers().port();
  return port.is_connected(id) && port.feature_level_of(id) <= around_.knobs.held_level;
}

}  // namespace quorate::sim
