#pragma once

// Draws quorum systems, and the runs that test them and the shortcuts across sites (spec/quorums.md).

#include <vector>

#include "simulation/sim/plan/faults.hpp"
#include "support/base/prng.hpp"
#include "support/base/quorum_system.hpp"

namespace quorate::sim {

// Draws groups and weights under which the voters, who must be sorted, have a quorum. They may be plain majorities.
[[nodiscard]] QuorumGroups draw_groups(const std::vector<NodeId>& voters, Prng& prng);

// It has its own random generator, so the seed's other faults stay the same.
void draw_quorum_scenario(Plan& plan, bool may_have_groups);

}  // namespace quorate::sim
