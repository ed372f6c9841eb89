#pragma once

#include <string>
#include <vector>

#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

// Draws the nodes' states as a table, with one row for each node and one column for each log index. It shows only the
// end of a long log, and only the first nodes of a large cluster.
[[nodiscard]] std::vector<std::string> draw(const Simulation& simulation);

}  // namespace quorate::lab
