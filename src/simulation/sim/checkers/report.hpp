#pragma once

// The outcome and statistics of one run.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {

struct Report {
  std::optional<Violation> violation;
  std::int64_t simulated_us = 0;
  std::uint64_t steps = 0;
  std::uint64_t committed = 0;
  std::uint64_t leaders = 0;
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::uint64_t digest = 0;               // The hash of the committed log. The same seed gives the same hash.
  std::uint64_t undecided_histories = 0;  // Client histories whose consistency check gave up at its step limit.
  // How often a leader was elected late after the faults ended. I-401 tolerates that in one run in a thousand.
  std::uint64_t late_leaders = 0;
  std::uint64_t leaders_before_healing = 0;
  std::map<std::string, std::uint64_t> goals;  // Rare states, and how often they were reached (I-505).
  CheckCounts checks = {};
};

}  // namespace quorate::sim
