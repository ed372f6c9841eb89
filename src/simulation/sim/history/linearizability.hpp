#pragma once

// Checks whether a history is linearizable, which means that every operation takes effect at one moment between its
// call and its answer (CONS-04, I-503). It uses Wing and Gong's search with Lowe's memoisation. Each register is
// checked separately, because linearizability is a local property (Herlihy and Wing 1990).
// Memory use: the check needs under 200 bytes for each operation on the busiest register, and 8 bytes for each other
// operation. The memoised search states ("configurations") add about 50 bytes per write if the history is linearizable,
// and are limited by SearchLimits::seen_bytes. They are small because each stores only the calls that were in flight at
// the time of the earliest answer still to be ordered.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/history/register_steps.hpp"

namespace quorate::sim {

// Explains why a register's operations have no valid order.
struct Misfit {
  KeyId key{};
  std::size_t fitting = 0;              // The number of answers in the longest prefix that is still linearizable.
  History::Position operation = 0;      // The operation whose answer first makes the history non-linearizable.
  std::vector<History::Position> core;  // A few operations, including `operation`, that already contradict each other.
};

struct Linearizability {
  Verdict verdict = Verdict::holds;
  std::uint64_t steps = 0;       // The search steps, summed over all registers.
  std::size_t seen_bytes = 0;    // The peak memory of the memoised configurations.
  std::optional<Misfit> misfit;  // Describes the first non-linearizable register, if the verdict is `broken`.
};

// The limits apply to each register separately.
Linearizability check_linearizable(const History& history, const SearchLimits& limits = {});
// Describes the result. For a failure, it shows the first answer that does not fit, the reason, and the operations that
// contradict each other.
std::string describe(const History& history, const Linearizability& found);

}  // namespace quorate::sim
