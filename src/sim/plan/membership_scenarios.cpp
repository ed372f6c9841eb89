#include "sim/plan/file_changes.hpp"

#include <cstdint>
#include <vector>

namespace quorate::sim {

void draw_file_changes(Plan& plan) {
  if (plan.program != ProgramKind::replica || plan.knobs.spares == 0 || plan.profile == "scenes") {
    return;
  }
  Prng prng(plan.seed * 2 + 19'000'000'001);
  plan.knobs.is_managed_by_files = prng.chance(1, 3);
  if (!plan.knobs.is_managed_by_files) {
    plan.knobs.allows_single_voter = prng.chance(1, 2);
    return;
  }
  std::erase_if(plan.faults, [](const Fault& fault) {
    return fault.kind >= Fault::Kind::members && fault.kind <= Fault::Kind::lose_joiner;
  });
  constexpr std::int64_t gap_max_us = 6'000'000;
  for (std::int64_t at = prng.between(0, gap_max_us); at < plan.safety_us; at += prng.between(1, gap_max_us)) {
    plan.faults.push_back(Fault{.kind = prng.chance(1, 5) ? Fault::Kind::roll_empty : Fault::Kind::edit_files,
                                .at_us = at,
                                .for_us = prng.between(100'000, 3'000'000),
                                .amount = prng.between(0, 1'000'000)});
  }
}

}  // namespace quorate::sim
