#pragma once

// The founding of a cluster under `quorate sim`, in a world of its own, which has no log yet.

#include "sim/checkers/report.hpp"
#include "sim/cluster/trace.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::sim {

// First a storm, as long as the plan says; then everybody is well, and all have to belong to one cluster (R-119,
// I-401).
[[nodiscard]] Report run_founding(const Plan& plan, const Trace::Sink& sink);

}  // namespace quorate::sim
