#pragma once

// Checks whether a history is sequentially consistent (CONS-05). That requires one order of all operations that
// preserves the order of each client's calls, regardless of real time. Registers that are each sequentially consistent
// need not be so together, so the search covers all of them at once. It may need exponential time, because the problem
// is NP-complete (Gibbons and Korach 1997).
// A call with an unknown outcome must come after its client's earlier operations. It need not come before that client's
// later operations, because the client did not wait for the answer.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/history/register_steps.hpp"

namespace quorate::sim {

struct SequentialConsistency {
  Verdict verdict = Verdict::holds;
  std::uint64_t steps = 0;
  std::size_t seen_bytes = 0;
  // If the verdict is `broken`, a few operations that have no valid order by themselves.
  std::vector<History::Position> core;
};

SequentialConsistency check_sequential(const History& history, const SearchLimits& limits = {});
std::string describe(const History& history, const SequentialConsistency& found);

}  // namespace quorate::sim
