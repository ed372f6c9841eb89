#pragma once

// Shrinks an inconsistent history to its core, a few operations that contradict each other and are easy to read.

#include <functional>
#include <span>
#include <vector>

#include "sim/history/history.hpp"
#include "sim/history/work_budget.hpp"

namespace quorate::sim {

// Returns true if these operations alone are certainly inconsistent. The model must require one total order, as
// linearizability and sequential consistency do, so that a valid order of a history also orders its subsets.
using IsBroken = std::function<bool(std::span<const History::Position>)>;

// Removes operations from the inconsistent set `positions` as long as it stays inconsistent, and keeps their order. It
// tries to remove single reads, and all writes and reads of one value unless a compare-and-set uses that value. It
// stops when `work` is used up.
std::vector<History::Position> find_core(std::span<const Operation> operations,
                                         std::vector<History::Position> positions, const IsBroken& is_broken,
                                         WorkBudget* work);

}  // namespace quorate::sim
