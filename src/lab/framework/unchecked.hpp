#pragma once

// The invariants that a run has not checked. A result must not say that they held.

#include <vector>

#include "lab/framework/simulation.hpp"

namespace quorate::lab {

// The faults that are still in place, each as a clause.
[[nodiscard]] Words present_faults(const Simulation& simulation);
// Those that do not apply, those about reads in a run without any, and liveness unless `check-liveness` has run without
// faults and nothing has disturbed the nodes since. Each summary is the reason, as a clause without a full stop. An
// invariant that was violated is not among them.
[[nodiscard]] std::vector<Named> unchecked_invariants(const Simulation& simulation);
// As objects with `invariant` and `why`.
[[nodiscard]] std::vector<Fields> unchecked_fields(const std::vector<Named>& unchecked);

}  // namespace quorate::lab
