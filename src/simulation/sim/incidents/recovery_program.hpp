#pragma once

// `quorate sim --program recovery` gives every member a fate, and lets an operator obey `quorate doctor`.
//
// Seeds 1 to 3,504 are every combination of the twelve fates: on a standalone server, on one voter and on three voters,
// each with and without db.autocreate=false. Higher seeds draw five voters, or three voters and an observer.

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/cluster/trace.hpp"
#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {

[[nodiscard]] Report run_incident(const Plan& plan, const Trace::Sink& sink);

}  // namespace quorate::sim
