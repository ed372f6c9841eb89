#pragma once

// A scene is a timed combination of faults. Each one creates the situation that one rule guards against, which
// independent random faults hardly ever produce.

#include "base/prng.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::sim {

// Draws the scenes for a cluster with leases (R-7xx).
void draw_lease_scenes(Prng& prng, Plan& plan);
// Draws a sequence of scenes for a cluster without leases. With spare machines, they are about membership changes.
void draw_scenes(Prng& prng, Plan& plan);

}  // namespace quorate::sim
