#pragma once

// The outcome and statistics of one run.

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "sim/checkers/judges.hpp"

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
  std::uint64_t undecided_histories = 0;  // Histories whose check ran out of its budget.
  std::uint64_t late_leaders = 0;         // Slow elections after healing. One run in a thousand may have one (I-401).
  std::uint64_t leaders_before_healing = 0;
  std::map<std::string, std::uint64_t> goals;  // Rare states, and how often they were reached (I-505).
  CheckCounts checks = {};
};

}  // namespace quorate::sim
