#pragma once

#include "simulation/sim/plan/faults.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

// Draws the cluster and the operator's tasks for the profile `routine`. The tasks are the plan's faults, so a failing
// run is shrunk like any other.
void draw_routine(Prng& prng, Plan& plan);

}  // namespace quorate::sim
