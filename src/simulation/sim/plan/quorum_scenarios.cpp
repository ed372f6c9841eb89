#include "simulation/sim/plan/quorum_scenarios.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace quorate::sim {
namespace {

// One voter acknowledges entries to a follower and restarts, while all other disks are still writing them.
void draw_lone_acknowledgement(Prng& prng, Plan& plan) {
  constexpr std::int64_t flush_us = 900'000;
  const std::int64_t at = prng.between(plan.safety_us / 4, plan.safety_us - 1);
  const NodeId quick{1 + prng.below(plan.knobs.servers)};
  for (std::uint32_t id = 1; id <= plan.knobs.servers; ++id) {
    if (NodeId{id} != quick) {
      plan.faults.push_back(
          {.kind = Fault::Kind::slow_disk, .at_us = at, .for_us = flush_us, .server = NodeId{id}, .amount = flush_us});
    }
  }
  plan.faults.push_back({.kind = prng.chance(1, 2) ? Fault::Kind::zeros : Fault::Kind::kill,
                         .at_us = std::min(at + flush_us / 6, plan.safety_us - 1),
                         .for_us = 10'000,
                         .server = quick});
}

// An empty server that is a quorum by its file would bootstrap alone. The program `recovery` has that case.
QuorumGroups draw_first_groups(Prng& prng, unsigned servers) {
  QuorumSystem system;
  for (std::uint32_t id = 1; id <= servers; ++id) {
    system.voters.push_back(NodeId{id});
  }
  system.groups = draw_groups(system.voters, prng);
  const bool has_lone_quorum =
      std::ranges::any_of(system.voters, [&system](NodeId id) { return system.is_quorum_alone(id); });
  return has_lone_quorum ? QuorumGroups() : system.groups;
}

}  // namespace

QuorumGroups draw_groups(const std::vector<NodeId>& voters, Prng& prng) {
  constexpr std::array<std::uint64_t, 8> weights{0, 1, 1, 1, 1, 2, 3, 10};
  const std::uint64_t groups = 1 + prng.below(3);
  const bool has_weights = groups == 1 || prng.chance(1, 2);
  QuorumSystem system{.voters = voters};
  std::uint64_t turn = prng.below(groups);
  for (const NodeId id : voters) {
    system.groups.push_back(
        {.server = id, .group = 1 + turn++ % groups, .weight = has_weights ? weights[prng.below(weights.size())] : 1});
  }
  return system.is_quorum(voters) && !system.is_plain() ? system.groups : QuorumGroups();
}

void draw_quorum_scenario(Plan& plan, bool may_have_groups) {
  // These profiles count on a majority to carry on.
  constexpr std::array<std::string_view, 4> without{"calm", "episodes", "scenes", "ruin"};
  Prng prng(plan.seed * 2 + 41'000'000'001);
  Knobs& knobs = plan.knobs;
  knobs.has_slow_links = prng.chance(2, 3);
  if (knobs.has_slow_links && knobs.servers > 3 && plan.profile == "rot") {
    draw_lone_acknowledgement(prng, plan);
  }
  if (!may_have_groups || std::ranges::count(without, plan.profile) > 0 || knobs.servers < 2 ||
      knobs.scenario == Scenario::upgrade || !prng.chance(1, 3)) {
    return;
  }
  knobs.has_groups = true;
  if (knobs.scenario == Scenario::files) {
    return;  // The edits of the files change the groups.
  }
  knobs.groups = draw_first_groups(prng, knobs.servers);
  constexpr std::int64_t gap_max_us = 15'000'000;
  for (std::int64_t at = prng.between(0, gap_max_us); at < plan.safety_us; at += prng.between(1, gap_max_us)) {
    plan.faults.push_back({.kind = Fault::Kind::regroup, .at_us = at, .amount = prng.between(0, 1'000'000)});
  }
}

}  // namespace quorate::sim
