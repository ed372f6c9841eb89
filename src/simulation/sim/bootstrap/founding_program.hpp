#pragma once

// Simulates the bootstrap of a cluster for `quorate sim`. It uses paxos::FoundingWorld, which has no Raft log.

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/cluster/trace.hpp"
#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {

// Injects faults for as long as the plan says, and then heals them. All servers must end up in the same cluster (R-119,
// I-401).
[[nodiscard]] Report run_founding(const Plan& plan, const Trace::Sink& sink);

}  // namespace quorate::sim
