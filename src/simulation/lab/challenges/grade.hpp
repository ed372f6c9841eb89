#pragma once

// Grades an answer by what it brings about and what it spends.

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/challenges/attempt.hpp"
#include "simulation/lab/consistency/models.hpp"

namespace quorate::lab {

inline constexpr std::size_t answer_bytes_max = 64U << 10U;

struct Grade {
  bool is_solved = false;
  std::string verdict;  // Sentences. A rejection names the first unmet goal, or the broken rule.
  std::vector<bool> goals_met;
  std::optional<RunMoment> missed_at;  // The step at which the run went wrong, if the verdict names one.
  std::unique_ptr<Attempt> attempt;    // The run. Null for a history.
  std::vector<ModelVerdict> models;    // The checkers' verdicts on a history that keeps the rules.
};

// Any text gets a grade. The listeners hear the run, if there is one.
[[nodiscard]] Grade grade_answer(const Challenge& challenge, std::string_view answer, Listeners listeners);

}  // namespace quorate::lab
