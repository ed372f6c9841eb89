#pragma once

// Runs a replay in a child process, so that it cannot stall or crash the playground. A scenario may be arbitrarily
// expensive, and a deliberately wrong protocol variant may fail an assertion.

#include <functional>
#include <string>

#include "base/result.hpp"

namespace quorate::cli::play {

// Blocks until `work` has returned, and passes on its result; an error of `work` has ErrorCode::invalid. Fails with
// another code if the child cannot start, dies, or takes longer than `seconds_max`. The calling process must have only
// one thread.
[[nodiscard]] Result<std::string> run_isolated(const std::function<Result<std::string>()>& work, unsigned seconds_max);

}  // namespace quorate::cli::play
