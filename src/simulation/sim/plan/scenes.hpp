#pragma once

// A scene is a timed combination of faults that tests one rule. It creates a situation that independent random faults
// would hardly ever produce.

#include "simulation/sim/plan/faults.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

// Draws the scenes for a cluster with leases (R-7xx).
void draw_lease_scenes(Prng& prng, Plan& plan);
// Draws a sequence of scenes for a cluster without leases. If there are spare machines, the scenes test membership
// changes.
void draw_scenes(Prng& prng, Plan& plan);

}  // namespace quorate::sim
