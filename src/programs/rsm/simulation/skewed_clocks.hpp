#pragma once

// While a SkewedClocks exists, the clocks of its thread are years off. A state machine that compares the real time with
// Command::time would otherwise give the same answer in every object, because no real time passes in a simulation.

#include "support/base/generic/immovable.hpp"

namespace quorate::rsm {

class SkewedClocks : private Immovable {
 public:
  SkewedClocks();
  ~SkewedClocks();
};

}  // namespace quorate::rsm
