#pragma once

// The part of a plan that exercises the servers' membership policy. It uses random sequences of its own, so the other
// faults of a seed stay the same.

#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {

// Adds a membership scenario to some plans of the `replica` program:
// - With spare machines, a third of the runs change members by editing configuration files. The others use reconfig,
//   and half of those allow a single voter.
// - In profiles without membership changes or data loss, an eighth of the runs each get file edits, address changes by
//   reconfig or an import. With `may_upgrade`, a quarter get a rolling upgrade.
// - In half of the remaining runs of the profile `network`, a disk stays full until its server disconnects its clients.
// A plan that gets no scenario may begin with the bootstrap protocol instead, in any program.
void draw_membership_scenario(Plan& plan, bool may_upgrade);

}  // namespace quorate::sim
