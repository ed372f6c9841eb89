#include "programs/cli/past/point.hpp"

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

TEST(Point, an_age_is_counted_from_the_clusters_time_or_refused) {  // H-409
  constexpr std::int64_t hour_ms = 3'600'000;
  const zk::ClusterTime right{.now_ms = noon_ms, .clocks_ms = noon_ms};
  EXPECT_EQ(place_point("6s", noon_ms - hour_ms, right)->time_ms, noon_ms - 6000);
  const zk::ClusterTime wrong_clock{.now_ms = noon_ms, .clocks_ms = noon_ms + hour_ms};
  EXPECT_EQ(place_point("6s", noon_ms, wrong_clock)->time_ms, noon_ms - 6000);
  const zk::ClusterTime shifted{.now_ms = noon_ms + hour_ms, .clocks_ms = noon_ms};
  EXPECT_FALSE(place_point("6s", noon_ms, shifted));
  EXPECT_FALSE(place_point("2026-03-01T11:00:00Z", noon_ms, shifted));
  EXPECT_TRUE(place_point("0x10", noon_ms, shifted) && place_point("now", noon_ms, shifted));
  const zk::ClusterTime jumped{.now_ms = noon_ms, .clocks_ms = noon_ms, .jumps = {{noon_ms - 10'000, hour_ms}}};
  EXPECT_TRUE(place_point("6s", noon_ms, jumped));
  EXPECT_FALSE(place_point("20s", noon_ms, jumped));
}

TEST(Point, a_time_in_the_future_is_refused) {
  EXPECT_FALSE(place_point("2026-03-01T12:00:10Z", noon_ms, std::nullopt));
  EXPECT_TRUE(place_point("2026-03-01T12:00:00Z", noon_ms, std::nullopt));
}

TEST(Point, refuses_anything_else) {
  for (const char* text : {"", "0x", "-1", "10x", "25:00", "2026-02-30 10:00", "99999999999999999999"}) {
    EXPECT_FALSE(parse_point(text, noon_ms)) << text;
  }
}

}  // namespace
}  // namespace quorate::cli::past
