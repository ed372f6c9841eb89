#pragma once

// The backups in a plan of the bootstrap program.

#include "sim/plan/faults.hpp"

namespace quorate::sim {

// In a quarter of the plans, some or all servers begin with a restored backup, and occasionally with two different
// backups. Half of these plans lose no disk, so a second cluster is always a violation there. The other half also
// restore servers later in the run.
void draw_restores(Plan& plan);

}  // namespace quorate::sim
