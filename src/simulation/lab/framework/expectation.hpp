#pragma once

// The conditions of a scenario's `expect` and `run until`.

#include <string>

#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

// `words` is "[NODES|some] KEY=VALUE...", "story TEXT..." or "violation NAME". Returns an empty text if the condition
// holds, and otherwise what was found instead. Fails if the condition is malformed.
[[nodiscard]] Result<std::string> evaluate(const Simulation& simulation, const Words& words);

}  // namespace quorate::lab
