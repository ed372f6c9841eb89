#pragma once

// `quorate sim --program migration`: a Quorate cluster follows the lab's Zab and takes over from it, with a crash at
// every step (docs/internals/simulator.md). The program is in src/lab because src/sim may not include the lab.

#include "sim/checkers/report.hpp"
#include "sim/cluster/trace.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::lab::migration {

[[nodiscard]] sim::Report run(const sim::Plan& plan, const sim::Trace::Sink& sink);

}  // namespace quorate::lab::migration
