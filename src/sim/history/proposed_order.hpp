#pragma once

// Checks a proposed order of a history. Finding an order may take too long, but checking one takes a single pass. A
// valid order proves the history consistent, so its source need not be trusted (I-503).

#include <cstdint>
#include <span>

#include "sim/history/history.hpp"

namespace quorate::sim {

enum class OrderLaw : std::uint8_t {
  linearizable,  // An operation that was answered before another was called comes first.
  sequential,    // Each client's operations appear in the order of its calls.
};

// Returns whether `order` is valid for the history under `law`. It must list all completed operations, and the
// unanswered ones that took effect. If it is not valid, another order may still be.
bool explains(const History& history, std::span<const History::Position> order, OrderLaw law);

}  // namespace quorate::sim
