#pragma once

// What an answer may do, what that costs, and how the learner is told about both.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/challenges/challenge.hpp"
#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

// The rules as sentences.
[[nodiscard]] Words rules_of(const Challenge& challenge);
// The forms that a line of an answer can take. Named::name is the usage.
[[nodiscard]] std::vector<Named> moves_of(const Challenge& challenge);
// Fails unless an answer may use this command. The error lists those that it may use.
[[nodiscard]] Result<void> check_allowed(const Challenge& challenge, const std::string& command);
// The number of faults that the command would be now: one for each node, link or message that it hits. The command
// has passed Commands::check(). Nodes that do not exist count for nothing, because the command is going to fail.
[[nodiscard]] std::size_t count_faults(const Simulation& simulation, const Words& command);
// Such as "1 fault" or "3 faults".
[[nodiscard]] std::string count_with_noun(std::size_t count, std::string_view noun);

}  // namespace quorate::lab
