#include "simulation/sim/nemesis/supervisor.hpp"

#include <algorithm>
#include <utility>

#include "simulation/sim/plan/quorum_scenarios.hpp"

namespace quorate::sim {

Supervisor::Supervisor(const Surroundings& around, Servers& servers, std::function<void(Server&)> stop)
    : around_(around), servers_(servers), stop_(std::move(stop)), listed_(MachineSet::first(around.knobs.servers)) {}

bool Supervisor::edit(const raft::Configuration& current, std::uint64_t seed, std::int64_t pace_us) {
  const auto is_as_listed = [this](const raft::Member& member) {
    const Server& server = *servers_[raw(member.id) - 1];
    return listed_.contains(member.id) && (member.role != raft::MemberRole::voter) == observers_.contains(member.id) &&
           member.incarnation_high == server.incarnation() && !server.is_out() && !server.is_in_doubt();
  };
  if (is_rolling() || is_regrouping(current) || current.members.size() != listed_.size() ||
      !std::ranges::all_of(current.members, is_as_listed)) {
    return false;
  }
  Prng prng(seed);
  if (around_.knobs.has_groups) {
    regroup(current, prng);
    roll(pace_us);
    return true;
  }
  const bool edits_roles = observers_.size() > 0 || (seed % 4 == 1 && listed_.size() > 2);
  is_reloading_ = seed % 3 == 0 && !edits_roles;
  // Normally only a minority may be removed, because those servers are switched off. With a reload they keep voting
  // until their removal commits, so all but one may be removed.
  const unsigned removals_max = is_reloading_ ? listed_.size() - 1 : (listed_.size() - 1) / 2;
  const std::optional<MachineSet> next =
      edits_roles ? listed_ : draw_listing(listed_, static_cast<unsigned>(servers_.size()), removals_max, prng);
  if (!next) {
    return false;
  }
  for (const auto& server : servers_) {
    if (listed_.contains(server->id()) || next->contains(server->id())) {
      add_step(server->id(), prng);
    }
  }
  const NodeId mover{1 + static_cast<std::uint32_t>(prng.below(servers_.size()))};
  if (!is_reloading_ && listed_.contains(mover) && next->contains(mover)) {
    if (moved_.contains(mover)) {
      moved_.erase(mover);
    } else {
      moved_.insert(mover);
    }
  }
  listed_ = *next;
  observers_ = edits_roles ? draw_observers(prng) : observers_;
  roll(pace_us);
  return true;
}

void Supervisor::add_step(NodeId id, Prng& prng) {
  steps_.insert(steps_.begin() + static_cast<std::ptrdiff_t>(prng.below(steps_.size() + 1)), id);
}

// edits the groups and weights.
void Supervisor::regroup(const raft::Configuration& current, Prng& prng) {
  is_reloading_ = prng.chance(1, 3);
  groups_ = draw_groups(raft::incoming_quorums(current).voters, prng);
  for (const raft::Member& member : current.members) {
    add_step(member.id, prng);
  }
}

// Draws a new set of observers that leaves at least two voters. If there are observers now, the new set is empty at
// least half of the time, because the other kinds of edit need a cluster without observers.
MachineSet Supervisor::draw_observers(Prng& prng) const {
  MachineSet observers;
  if (observers_.size() > 0 && prng.chance(1, 2)) {
    return observers;
  }
  for (const auto& server : servers_) {
    if (listed_.contains(server->id()) && observers.size() + 2 < listed_.size() && prng.chance(1, 2)) {
      observers.insert(server->id());
    }
  }
  return observers;
}

void Supervisor::roll(std::int64_t pace_us) {
  if (is_rolling()) {
    take_step();
  }
  if (is_rolling()) {
    around_.scheduler.after(pace_us, [this, pace_us] { roll(pace_us); });
  }
}

void Supervisor::take_step() {
  const NodeId id = steps_.back();
  steps_.pop_back();
  Server& server = *servers_[raw(id) - 1];
  if (is_reloading_) {
    around_.trace.event(id, "files", "edited without a restart");
    off_.erase(id);
    // A changed address cannot be reloaded, so it needs a restart. This happens if a server moved while this machine
    // was outside the cluster.
    const bool has_edited_line = server.deployment().value_or(Deployment{}).moved != moved_;
    server.deploy({.listed = listed_, .moved = moved_, .is_reloaded = true, .groups = groups_});
    if (has_edited_line) {
      stop_(server);
    }
    return;
  }
  if (listed_.contains(id)) {
    around_.trace.event(id, "files", "edited");
    off_.erase(id);
    server.deploy({.listed = listed_, .moved = moved_, .observers = observers_, .groups = groups_});
  } else {
    around_.trace.event(id, "files", "switched off");
    off_.insert(id);
  }
  stop_(server);
}

void Supervisor::move(Server& server) {
  around_.trace.event(server.id(), "files", "moved");
  moved_.insert(server.id());
  server.deploy({.listed = listed_, .moved = moved_, .observers = observers_});
  stop_(server);
}

void Supervisor::finish() {
  while (is_rolling()) {
    take_step();
  }
}

}  // namespace quorate::sim
