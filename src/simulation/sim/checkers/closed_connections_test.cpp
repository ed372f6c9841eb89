#include "simulation/sim/checkers/closed_connections.hpp"

#include <cstdint>
#include <gtest/gtest.h>

namespace quorate::sim {
namespace {

formats::Hello hello_of(std::uint64_t incarnation, std::uint64_t connection) {
  return {.sender = {.server = NodeId{2}, .incarnation = {.high = incarnation}}, .connection = connection};
}

// A paused server finds connections of two incarnations of one peer, and takes each in turn.
TEST(ClosedConnections, one_that_gave_way_to_another_incarnation_was_not_replaced_by_an_older_one) {
  ClosedConnections closed;
  closed.add(7, hello_of(1, 5), /*is_healthy=*/true);
  EXPECT_TRUE(closed.has_later(7, hello_of(1, 4)));
  EXPECT_FALSE(closed.has_later(7, hello_of(1, 6)));
  EXPECT_FALSE(closed.has_later(8, hello_of(1, 4)));
  closed.add(7, hello_of(2, 1), /*is_healthy=*/false);
  EXPECT_FALSE(closed.has_later(7, hello_of(1, 4)));
}

}  // namespace
}  // namespace quorate::sim
