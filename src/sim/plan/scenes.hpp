#pragma once

// Faults that are drawn to meet: each scene is what one rule is there for, and what chance alone hardly ever brings
// about.

#include "base/prng.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::sim {

// Of a cluster with leases (R-7xx).
void draw_lease_scenes(Prng& prng, Plan& plan);
// Of any other, one after the other; where there are spares, changes of the members.
void draw_scenes(Prng& prng, Plan& plan);

}  // namespace quorate::sim
