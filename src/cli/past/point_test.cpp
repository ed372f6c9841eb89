#include "cli/past/point.hpp"

#include <gtest/gtest.h>

namespace quorate::cli::past {
namespace {

constexpr std::int64_t noon_ms = 1'772'366'400'000;  // 2026-03-01T12:00:00Z.

TEST(Point, reads_zxids_ages_and_times) {
  EXPECT_EQ(parse_point("0x2f0", noon_ms)->zxid, 752);
  EXPECT_EQ(parse_point("752", noon_ms)->zxid, 752);
  EXPECT_EQ(parse_point("10m", noon_ms)->time_ms, noon_ms - 600'000);
  EXPECT_EQ(parse_point("2026-03-01T11:59:58.250Z", noon_ms)->time_ms, noon_ms - 1750);
  EXPECT_EQ(parse_point("now", noon_ms)->time_ms, zk::end_of_history);
}

TEST(Point, reads_the_times_that_history_prints) {
  EXPECT_EQ(parse_point(time_text(noon_ms), noon_ms + 5000)->time_ms / 1000, noon_ms / 1000);
}

TEST(Point, refuses_anything_else) {
  for (const char* text : {"", "0x", "-1", "10x", "25:00", "2026-02-30 10:00", "99999999999999999999"}) {
    EXPECT_FALSE(parse_point(text, noon_ms)) << text;
  }
}

}  // namespace
}  // namespace quorate::cli::past
