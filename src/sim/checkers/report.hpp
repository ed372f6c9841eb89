#pragma once

// What a run was like.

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
  std::uint64_t digest = 0;               // Of the committed log; equal seeds have equal ones.
  std::uint64_t undecided_histories = 0;  // Too hard within their bounds.
  std::uint64_t late_leaders = 0;         // Elections that took longer than all but one in a thousand may (I-401).
  std::uint64_t leaders_before_healing = 0;
  std::map<std::string, std::uint64_t> goals;  // Rare states, and how often they were reached (I-505).
  CheckCounts checks = {};
};

}  // namespace quorate::sim
