#pragma once

// The part of a plan that exercises the servers' membership policy. It uses random sequences of its own, so the other
// faults of a seed stay the same.

#include "sim/plan/faults.hpp"

namespace quorate::sim {

// A third of the replica runs that have spare machines are managed by files instead of reconfig; in half of the others
// reconfig may leave a single voter. Half of the runs of the profiles that neither change members nor lose data get one
// of four scenarios: membership by files, relocation by reconfig, an import, or a rolling upgrade. In half of the other
// runs of `network`, one disk stays full until its server evicts its clients.
void draw_membership_scenario(Plan& plan);

}  // namespace quorate::sim
