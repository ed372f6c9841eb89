#pragma once

// Checks a proposed order of a history's operations. Finding an order may take too long, but checking one takes a
// single pass. A valid order proves the history consistent, even if the system under test proposed it (I-503).

#include <cstdint>
#include <span>

#include "simulation/sim/history/history.hpp"

namespace quorate::sim {

enum class OrderLaw : std::uint8_t {
  linearizable,  // An operation that was answered before another was called comes first.
  sequential,    // Each client's operations appear in the order of its calls.
};

// Returns whether `order` is valid for the history under `law`. The order must list all completed operations, and the
// unanswered ones that took effect. A result of false does not rule out that another order is valid.
bool explains(const History& history, std::span<const History::Position> order, OrderLaw law);

}  // namespace quorate::sim
