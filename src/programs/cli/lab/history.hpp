#pragma once

// quorate lab history: which consistency models allow a client history.

#include <string>

#include "support/base/result.hpp"

namespace quorate::cli {

// A table of the built-in histories and the models that allow them.
[[nodiscard]] std::string list_lab_histories();
// Checks a built-in history or a history file against each model, and returns the verdicts with their reasons. Fails if
// no such history or file exists, or on a syntax error.
[[nodiscard]] Result<std::string> explain_lab_history(const std::string& name_or_file);

}  // namespace quorate::cli
