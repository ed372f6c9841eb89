#pragma once

// How the members of a simulated cluster of replicas are managed: by reconfig, or by configuration files.

#include "sim/plan/faults.hpp"

namespace quorate::sim {

// In a third of the replica runs that have spare machines, turns reconfig off and replaces the operators' changes with
// edited files and rolling replacements. In half of the others, lets reconfig leave a single voter. Uses its own random
// sequence, so the other faults of a seed stay the same.
void draw_file_changes(Plan& plan);

}  // namespace quorate::sim
