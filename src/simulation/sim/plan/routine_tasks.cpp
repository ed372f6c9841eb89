#include "simulation/sim/plan/routine_tasks.hpp"

#include <array>
#include <cstdint>
#include <vector>

#include "replicated_log/formats/entry/configuration.hpp"

namespace quorate::sim {
namespace {

void draw_routine_knobs(Prng& prng, Plan& plan) {
  Knobs& knobs = plan.knobs;
  knobs.is_routine = true;
  const unsigned usual_voters = prng.chance(1, 4) ? 5 : 3;
  knobs.servers = plan.servers != 0 ? plan.servers : usual_voters;
  knobs.learners = prng.chance(1, 3) ? 1 + static_cast<unsigned>(prng.below(2)) : 0;
  knobs.spares = 3;
  knobs.scenario = prng.chance(2, 3) ? Scenario::files : Scenario::none;
  knobs.has_leases = prng.chance(1, 2);
  knobs.requests_per_second = 30;  // The tasks take long, and need no heavy load.
  draw_loops(plan.seed, plan.program == ProgramKind::replica, knobs);
  knobs.tree_bytes_max = 0;
}

}  // namespace

void draw_routine(Prng& prng, Plan& plan) {
  using enum Fault::Kind;
  draw_routine_knobs(prng, plan);
  const auto add = [&](Fault::Kind kind, std::int64_t at_us) {
    plan.faults.push_back(Fault{.kind = kind, .at_us = at_us, .amount = prng.between(0, 1'000'000)});
  };
  if (prng.chance(1, 4)) {
    constexpr std::array term_bits{31U, 32U, 47U};
    const std::uint64_t edge = std::uint64_t{1} << term_bits.at(prng.below(term_bits.size()));
    plan.knobs.first_term = Term{edge - 1 - prng.below(300)};
    plan.knobs.earlier_removals = static_cast<unsigned>(formats::removed_members_max - prng.below(3));
    add(grow_old, 0);
  }
  std::vector kinds{move_disks, move_disks, move_disks, restart_all, outage, mistype,
                    resize,     resize,     rehost,     rehearse,    run_low};
  // The model of the history does not know the changes of access rules.
  if (plan.program == ProgramKind::replica || plan.program == ProgramKind::recipes) {
    kinds.push_back(revoke);
  }
  for (std::int64_t at_us = 1'000'000; at_us < plan.safety_us; at_us += prng.between(4'000'000, 12'000'000)) {
    add(kinds[prng.below(kinds.size())], at_us);
  }
}

}  // namespace quorate::sim
