#pragma once

#include <string>
#include <vector>

#include "lab/framework/simulation.hpp"

namespace quorate::lab {

// The nodes' states as a table, one row a node, with the logs drawn so that equal indexes stand in one column. Long
// logs show their ends, and of many nodes only the first ones are listed.
[[nodiscard]] std::vector<std::string> draw(const Simulation& simulation);

}  // namespace quorate::lab
