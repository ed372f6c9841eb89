#pragma once

// The consistency checkers as the lab offers them: to `quorate lab history`, the challenges and the playground.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "support/base/result.hpp"

namespace quorate::lab {

// Whether one consistency model allows a history.
struct ModelVerdict {
  std::string_view model;    // "linearizable", "sequential" or "causal".
  std::string_view verdict;  // "yes", "no" or "undecided".
  std::string reason;        // One or more lines.
};

// A built-in history's name as users write it, such as "a-replica-that-lags".
[[nodiscard]] std::string history_slug(std::string_view name);
// The text of the built-in history with this slug.
[[nodiscard]] std::optional<std::string_view> built_in_history(std::string_view slug);
// Fails on a malformed line, or if there are no operations.
[[nodiscard]] Result<sim::History> read_history(std::string_view text);
// Returns the verdicts from the strongest model to the weakest. Each checker gives up after about a second of work.
[[nodiscard]] std::vector<ModelVerdict> check_models(const sim::History& history);
// One line for each verdict, with the reason below each that is not "yes".
[[nodiscard]] std::string format_verdicts(const std::vector<ModelVerdict>& verdicts);

}  // namespace quorate::lab
