#pragma once

// Runs a replay in a child process, so that it cannot stall or crash the playground. A scenario may be arbitrarily
// expensive, and a deliberately wrong protocol variant may fail an assertion.

#include <functional>
#include <string>

#include "support/base/result.hpp"

namespace quorate::cli::play {

// Runs `work` in a child process, waits for it, and returns its result. An error from `work` gets ErrorCode::invalid.
// Any other code means that the child could not start, died, or took longer than `seconds_max`. The calling process
// must have only one thread.
[[nodiscard]] Result<std::string> run_isolated(const std::function<Result<std::string>()>& work, unsigned seconds_max);

}  // namespace quorate::cli::play
