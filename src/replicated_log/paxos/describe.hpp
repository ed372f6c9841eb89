#pragma once

// The text notation of bootstrap messages and states, for traces and test failures. docs/internals/simulator.md
// explains it.

#include <string>

#include "replicated_log/paxos/founding.hpp"

namespace quorate::paxos {

[[nodiscard]] std::string describe(
    const FoundingMessage& message);                             // "promise 3.1 accepted 2.2 of 9a11 in 1/3f02 2/77c0"
[[nodiscard]] std::string describe(const FoundingState& state);  // "enrolled in 1/3f02 2/77c0, promised 3.1"

}  // namespace quorate::paxos
