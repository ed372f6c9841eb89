#include "zookeeper/tree/common/time_corrections.hpp"

#include <gtest/gtest.h>

#include "support/base/prng.hpp"

namespace quorate::tree {
namespace {

TEST(TimeCorrections, a_znode_ages_by_the_time_that_has_really_passed) {
  // The time stepped from 1,000 to 61,000, and is corrected 2,000 ms later.
  TimeCorrections corrections;
  ASSERT_TRUE(corrections.correct(Zxid{20}, WallTime{63'000}, WallTime{3000}, WallTime{61'000}));
  const WallTime now{64'000};
  EXPECT_EQ(corrections.age_ms(Zxid{5}, WallTime{500}, now, {}), 3500);
  EXPECT_EQ(corrections.age_ms(Zxid{10}, WallTime{62'000}, now, {}), 2000);
  EXPECT_EQ(corrections.age_ms(Zxid{21}, WallTime{3500}, now, {}), 500);
  const std::vector<TimeSkip> same_step{{WallTime{1000}, WallTime{61'000}}};
  EXPECT_EQ(corrections.age_ms(Zxid{5}, WallTime{500}, now, same_step), 3500);

  ASSERT_TRUE(corrections.correct(Zxid{30}, now, WallTime{900'000}, WallTime{}));  // Forwards.
  EXPECT_EQ(corrections.age_ms(Zxid{21}, WallTime{3500}, WallTime{65'000}, {}), 1500);
  EXPECT_EQ(corrections.age_ms(Zxid{31}, WallTime{900'100}, WallTime{65'000}, {}), 900);
}

TEST(TimeCorrections, the_history_stays_in_order_and_a_time_finds_its_place) {  // H-408
  Prng prng(1);
  for (int round = 0; round < 200; ++round) {
    TimeCorrections corrections;
    for (std::int64_t number = 1; number <= 4; ++number) {
      const WallTime wanted{prng.between(0, 100)};
      ASSERT_TRUE(corrections.correct(Zxid{number}, WallTime{number * 20}, wanted, WallTime{prng.between(0, 100)}));
    }
    for (std::int64_t time = 0; time < 120; ++time) {
      ASSERT_LE(corrections.cluster_time_of(time), corrections.cluster_time_of(time + 1));
      const std::int64_t place = corrections.log_time_of(time);
      ASSERT_TRUE(place < 0 || corrections.cluster_time_of(place) <= time);
      ASSERT_GT(corrections.cluster_time_of(std::max<std::int64_t>(place + 1, 0)), time);
    }
    EXPECT_EQ(corrections.log_time_of(INT64_MAX), INT64_MAX);
  }
}

TEST(TimeCorrections, what_is_out_of_order_or_beyond_the_limit_is_refused) {
  TimeCorrections corrections;
  EXPECT_FALSE(corrections.add({.zxid = Zxid{1}, .at = WallTime{5}, .since = WallTime{6}}));
  EXPECT_FALSE(corrections.add({.zxid = Zxid{1}, .at = WallTime{5}, .shift_ms = INT64_MIN}));
  EXPECT_EQ(corrections.digest(), 0U);
  for (std::int64_t number = 1; corrections.correct(Zxid{number}, WallTime{number}, WallTime{}, WallTime{});) {
    EXPECT_FALSE(corrections.correct(Zxid{number}, WallTime{number}, WallTime{}, WallTime{}));
    ++number;
  }
  EXPECT_EQ(corrections.all().size(), TimeCorrections::count_max);
}

}  // namespace
}  // namespace quorate::tree
