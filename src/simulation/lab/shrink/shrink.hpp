#pragma once

// Reduces a run that violates an invariant to a short scenario that violates the same one (docs/lab/shrinking.md). The
// result depends only on the arguments.

#include <cstdint>
#include <string>

#include "simulation/lab/framework/fields.hpp"
#include "simulation/lab/framework/scenario.hpp"
#include "support/base/result.hpp"

namespace quorate::lab {

// The limit on the work of one reduction, in simulated steps. A step of a large cluster counts several times.
inline constexpr std::uint64_t shrink_work_max = 3'000'000;

// The size of a run up to its first violation, without narration and expectations.
struct RunSize {
  std::uint64_t steps = 0;
  std::uint64_t commands = 0;  // Faults, repairs and requests, including random ones.
  Id servers = 0;
};

struct ShrunkRun {
  Scenario scenario;  // It ends at the violation, and expects it. Its seed may differ from the original's.
  std::string invariant;
  RunSize before;
  RunSize after;
  bool needs_variant = false;  // The run has a wrong variant, and the correct protocol passes the same scenario.

  // The keys are `text`, `invariant`, `before` and `after`.
  [[nodiscard]] Fields fields() const;
};

// Fails if the scenario does not reach a violation. At the limit on work, it returns the best scenario so far.
[[nodiscard]] Result<ShrunkRun> shrink(const Protocol& protocol, const Scenario& scenario,
                                       std::uint64_t work_max = shrink_work_max);

}  // namespace quorate::lab
