#pragma once

#include "programs/cli/lab/run_options.hpp"
#include "support/base/result.hpp"

namespace quorate::cli {

// `quorate lab run`. Returns whether the invariants and the scenario's expectations held.
[[nodiscard]] Result<bool> run_lab(const LabRunOptions& options);

}  // namespace quorate::cli
