#include "replica/state/log_clock.hpp"

#include <gtest/gtest.h>

namespace quorate::replica {
namespace {

TEST(LogClock, a_leaders_time_advances_while_the_system_clock_is_behind) {
  LogClock clock(WallTime{0});
  clock.advance(MonoTime{1'000'000}, WallTime{1000}, false);
  clock.begin_leading(WallTime{5000});
  EXPECT_EQ(clock.advance(MonoTime{1'200'000}, WallTime{1200}, true), 200'000);
  EXPECT_EQ(clock.log_time(), WallTime{5200});
  clock.advance(MonoTime{1'300'000}, WallTime{9000}, true);
  EXPECT_EQ(clock.log_time(), WallTime{9000});
}

TEST(LogClock, a_follower_takes_the_system_clock_as_it_is) {
  LogClock clock(WallTime{5000});
  clock.advance(MonoTime{1'000'000}, WallTime{1000}, false);
  EXPECT_EQ(clock.log_time(), WallTime{1000});
}

}  // namespace
}  // namespace quorate::replica
