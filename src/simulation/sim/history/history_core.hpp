#pragma once

// Shrinks an inconsistent history to its core, a few operations that contradict each other and are easy to read.

#include <functional>
#include <span>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/history/work_budget.hpp"

namespace quorate::sim {

// A callback that returns true if the given operations, taken alone, are certainly inconsistent. Its consistency model
// must require one total order, as linearizability and sequential consistency do. Shrinking relies on that, because a
// total order of a history also orders every subset.
using IsBroken = std::function<bool(std::span<const History::Position>)>;

// Removes operations from `positions` for as long as the rest stays inconsistent, and returns the rest in its original
// order. Two kinds of removal are tried: a single read, and all writes and reads of a value that no compare-and-set
// uses. The search stops when `work` is used up.
std::vector<History::Position> find_core(std::span<const Operation> operations,
                                         std::vector<History::Position> positions, const IsBroken& is_broken,
                                         WorkBudget* work);

}  // namespace quorate::sim
