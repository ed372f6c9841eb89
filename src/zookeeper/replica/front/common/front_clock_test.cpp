#include "zookeeper/replica/front/common/front_clock.hpp"

#include <gtest/gtest.h>

namespace quorate::replica::testing {
namespace {

TEST(FrontClockTest, never_goes_back_and_notices_a_stall) {
  FrontClock time;
  time.begin_turn(MonoTime{5'000'000});
  time.advance(MonoTime{4'000'000});
  EXPECT_EQ(time.now(), MonoTime{5'000'000});
  time.begin_turn(MonoTime{6'000'000});
  EXPECT_EQ(time.awake_since(), MonoTime{5'000'000});
  time.begin_turn(MonoTime{7'000'001});
  EXPECT_EQ(time.awake_since(), MonoTime{7'000'001});
}

}  // namespace
}  // namespace quorate::replica::testing
