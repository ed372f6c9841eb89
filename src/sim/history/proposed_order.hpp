#pragma once

// An order that somebody proposes for a history. To find one is a search that may not end; to check one is a walk. So
// nobody has to be trusted who proposes it: an order that holds is a proof (I-503).

#include <cstdint>
#include <span>

#include "sim/history/history.hpp"

namespace quorate::sim {

enum class OrderLaw : std::uint8_t {
  linearizable,  // What was answered before another call was made stands before it.
  sequential,    // Each client's operations stand in the order of its calls.
};

// Whether the history holds by this very order. `order`: of all that was answered, and of calls without an answer those
// that took effect. False says nothing about other orders.
bool explains(const History& history, std::span<const History::Position> order, OrderLaw law);

}  // namespace quorate::sim
