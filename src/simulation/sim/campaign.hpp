#pragma once

// A campaign is a series of simulated runs with different seeds. This file sums up their results, and reduces a failing
// run to a smaller one that still fails. Executing the runs is left to the caller.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "simulation/sim/plan/faults.hpp"
#include "simulation/sim/world.hpp"

namespace quorate::sim {

struct Tally {
  std::uint64_t runs = 0;
  std::int64_t simulated_us = 0;
  std::uint64_t steps = 0;
  std::uint64_t committed = 0;
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::uint64_t undecided_histories = 0;
  std::uint64_t late_runs = 0;  // Runs in which the healed cluster elected a leader late (I-401).
  std::map<std::string, std::uint64_t> goals;
  CheckCounts checks;

  void add(const Report& report);
  // Returns the coverage goals that no run has reached. A goal is a rare state that a campaign should exercise (I-505).
  [[nodiscard]] std::vector<std::string> missed() const;
  // A campaign can be inconclusive even without a violation. Returns one line for each of these reasons that applies:
  // - The consistency checker gave up on a history (I-503).
  // - More than one run in a thousand elected a leader late (I-401).
  // - A coverage goal was missed. This counts only if `judges_goals` is set.
  [[nodiscard]] std::vector<std::string> shortfalls(bool judges_goals) const;
};

// A few runs cannot reach every rare state. By default, coverage goals are therefore checked only in campaigns of at
// least this many runs over all profiles.
inline constexpr std::uint64_t goals_runs_min = 1000;

// shrink() looks for a shorter plan with fewer faults that still fails. It removes halves of the faults, then quarters,
// and so on (delta debugging; Zeller and Hildebrandt 2002). `fails` runs a plan, and is called at most `trials` times.
struct Shrunk {
  Plan plan;
  std::vector<std::size_t> kept;  // Positions of the faults in the original plan.
  std::size_t trials = 0;
};
[[nodiscard]] Shrunk shrink(const Plan& plan, const std::function<bool(const Plan&)>& fails, std::size_t trials);

// Returns the options that reproduce the shrunk plan from the same seed. `options` are those of the original plan.
[[nodiscard]] PlanOptions options_of(const Shrunk& shrunk, const PlanOptions& options);

// Returns the arguments of `quorate sim` that replay this seed with these options (F-006).
[[nodiscard]] std::string replay_arguments(std::uint64_t seed, const PlanOptions& options);

}  // namespace quorate::sim
