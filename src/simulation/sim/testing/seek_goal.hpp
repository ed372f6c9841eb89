#pragma once

#include <cstdint>
#include <functional>
#include <gtest/gtest.h>
#include <iostream>
#include <string>

#include "simulation/sim/checkers/report.hpp"

namespace quorate::sim::testing {

// Runs the seeds from `first` on until one reaches the goal, and fails if a run violates a rule or none reaches it.
// A seed's run changes with the code, so `first` only saves time: it is the seed that reached the goal last.
inline void seek_goal(const std::string& goal, std::uint64_t first, const std::function<Report(std::uint64_t)>& run) {
  constexpr std::uint64_t seeds_max = 20'000;  // The rarest goal is reached by about one run in 2,000.
  for (std::uint64_t seed = first; seed < first + seeds_max; ++seed) {
    const Report report = run(seed);
    ASSERT_FALSE(report.violation) << "seed " << seed << " violates " << report.violation->invariant << ": "
                                   << report.violation->words;
    if (const auto reached = report.goals.find(goal); reached != report.goals.end() && reached->second > 0) {
      std::cout << "seed " << seed << " reaches the goal \"" << goal << "\"\n";
      return;
    }
  }
  FAIL() << "no run reaches the goal \"" << goal << "\"";
}

}  // namespace quorate::sim::testing
