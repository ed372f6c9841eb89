#pragma once

// The invariants that a run has not checked. A result must not say that they held.

#include <vector>

#include "simulation/lab/framework/simulation.hpp"

namespace quorate::lab {

// Describes each fault that is still in effect, such as "links are cut or held".
[[nodiscard]] Words present_faults(const Simulation& simulation);
// Returns the invariants that this run has not checked:
// - those that do not apply to its parameters,
// - those about reads, if no read was answered,
// - liveness, unless it was violated, or `check-liveness` ran without faults and nothing has disturbed the nodes since.
// Each summary gives the reason, as a clause without a full stop.
[[nodiscard]] std::vector<Named> unchecked_invariants(const Simulation& simulation);
// Converts them to objects with the keys `invariant` and `why`.
[[nodiscard]] std::vector<Fields> unchecked_fields(const std::vector<Named>& unchecked);

}  // namespace quorate::lab
