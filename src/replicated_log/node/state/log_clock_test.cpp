#include "replicated_log/node/state/log_clock.hpp"

#include <gtest/gtest.h>

#include "replicated_log/formats/peer/peer_message.hpp"

namespace quorate::node {
namespace {

TEST(LogClock, the_time_advances_with_the_monotonic_clock) {
  LogClock clock(WallTime{5000});
  clock.advance(MonoTime{1'000'000});
  for (int step = 0; step < 500; ++step) {
    EXPECT_EQ(clock.advance(after_us(clock.now(), 400)), 400);
  }
  EXPECT_EQ(clock.log_time(), WallTime{5200});
  clock.advance(after_ms(clock.now(), 100), /*is_slowed=*/true);
  EXPECT_EQ(clock.log_time(), WallTime{5290});
  clock.skip_to(WallTime{1000});
  clock.catch_up(WallTime{1000});
  EXPECT_EQ(clock.log_time(), WallTime{5290});
}

TEST(LogClock, skips_beyond_the_limit_are_merged_and_none_is_forgotten) {
  LogClock clock(WallTime{0});
  std::int64_t skipped_ms = 0;
  for (std::int64_t length_ms = 100; length_ms > 50; --length_ms) {
    clock.catch_up(WallTime{raw(clock.log_time()) + 30});
    clock.skip_to(WallTime{raw(clock.log_time()) + length_ms});
    skipped_ms += length_ms;
  }
  EXPECT_EQ(clock.skips().size(), formats::ClockReading::skips_max);
  std::int64_t remembered_ms = 0;
  for (const TimeSkip& skip : clock.skips()) {
    remembered_ms += skip.length_ms();
  }
  EXPECT_EQ(remembered_ms, skipped_ms);
}

}  // namespace
}  // namespace quorate::node
