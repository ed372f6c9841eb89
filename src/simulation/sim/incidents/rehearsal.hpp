#pragma once

// Somebody rehearses a restore beside a healthy cluster, with its server lines. An operator who takes the doctor's
// default must leave that cluster serving, with all its writes.

#include "simulation/sim/incidents/obedient_operator.hpp"

namespace quorate::sim::incidents {

// The rehearsal runs on a spare machine under the last member's id, or on that member's own machine.
void run_rehearsal(Site& site, Oracle& oracle, ObedientOperator& person);

}  // namespace quorate::sim::incidents
