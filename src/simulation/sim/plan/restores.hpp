#pragma once

// The backups in a plan of the bootstrap program.

#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {

// In a quarter of the plans, some or all servers begin with a restored backup. Occasionally the servers do not all have
// the same backup. Half of these plans wipe no disk, so that nothing can justify bootstrapping two clusters. The other
// half also restore backups later in the run.
void draw_restores(Plan& plan);

// In `replica`, adds a hold on locks to every restored cluster, and to some clusters in routine work.
void draw_lock_hold(Plan& plan);

}  // namespace quorate::sim
