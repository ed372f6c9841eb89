#pragma once

#include "base/prng.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::sim {

// Draws the cluster and the operator's tasks for the profile `routine`. The tasks are the plan's faults, so a failing
// run is shrunk like any other.
void draw_routine(Prng& prng, Plan& plan);

}  // namespace quorate::sim
