#include "support/base/ring.hpp"

#include <gtest/gtest.h>
#include <memory>

namespace quorate {
namespace {

TEST(Ring, keeps_the_order_while_it_grows_and_wraps) {
  Ring<int> ring;
  int pushed = 0;
  int popped = 0;
  for (int round = 0; round < 200; ++round) {
    for (int times = 0; times < round % 40; ++times) {
      ring.push_back(pushed++);
    }
    for (int times = 0; times < round % 37 && !ring.empty(); ++times) {
      ASSERT_EQ(ring.pop_front(), popped++);
    }
    ASSERT_EQ(ring.size(), static_cast<std::size_t>(pushed - popped));
  }
  EXPECT_GT(popped, 1000);
}

TEST(Ring, holds_values_that_can_only_be_moved) {
  Ring<std::unique_ptr<int>> ring;
  for (int number = 0; number < 9; ++number) {
    ring.push_back(std::make_unique<int>(number));
  }
  EXPECT_EQ(*ring.pop_front(), 0);
  EXPECT_EQ(*ring[2], 3);
  EXPECT_EQ(*ring.back(), 8);
  ring.reset();
  EXPECT_TRUE(ring.empty());
}

}  // namespace
}  // namespace quorate
