#pragma once

#include "base/result.hpp"
#include "cli/lab/run_options.hpp"

namespace quorate::cli {

// `quorate lab run`. Returns whether the invariants and the scenario's expectations held.
[[nodiscard]] Result<bool> run_lab(const LabRunOptions& options);

}  // namespace quorate::cli
