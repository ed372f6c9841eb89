#include "zookeeper/migrate/live/link_gauge.hpp"

#include <gtest/gtest.h>

#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::migrate {
namespace {

// The leader's clock is a day ahead.
class LinkDelay : public ::testing::Test {
 protected:
  static constexpr std::int64_t first = wire::start_of_epoch(3);
  static MonoTime at(std::int64_t ms) { return MonoTime{(1'000'000 + ms) * 1000}; }

  void SetUp() override {
    gauge_.restart(at(0));
    arrive(0, 0);
  }
  void arrive(std::int64_t written_ms, std::int64_t now_ms) {
    ++count_;
    gauge_.note_progress({.zxid = first + static_cast<std::int64_t>(count_),
                          .time = 86'400'000 + written_ms,
                          .transactions = count_,
                          .bytes = count_ * 100'000,
                          .is_synced = true},
                         at(now_ms));
  }

  LinkGauge gauge_;
  std::uint64_t count_ = 0;
};

TEST_F(LinkDelay, asks_nothing_while_the_link_keeps_up) {  // M-110
  arrive(60'000, 60'020);
  EXPECT_EQ(gauge_.delay_ms(at(90'000)), 20);
  EXPECT_FALSE(gauge_.take_question(at(90'000)));
  EXPECT_TRUE(gauge_.take_question(at(90'000), /*is_silent=*/true));
}

TEST_F(LinkDelay, measures_a_slow_link_against_the_leader) {  // M-110
  arrive(100, 3100);
  EXPECT_EQ(gauge_.delay_ms(at(3100)), 3000);
  ASSERT_TRUE(gauge_.take_question(at(3100)));
  EXPECT_FALSE(gauge_.take_question(at(3200)));
  gauge_.note_answer(first + 102, at(3200));
  EXPECT_EQ(gauge_.position(), first + 102);
  EXPECT_EQ(gauge_.delay_ms(at(3200)), 3000);
  EXPECT_EQ(gauge_.queued_bytes() / 1'000'000, 10U);
  EXPECT_FALSE(gauge_.is_harmful(at(3200)));
  gauge_.note_position(first + 1000, at(3300));
  EXPECT_TRUE(gauge_.is_harmful(at(3300)));
}

TEST_F(LinkDelay, tolerates_a_burst_that_is_read_at_once) {
  gauge_.note_position(first + 1000, at(10));
  EXPECT_FALSE(gauge_.is_harmful(at(500)));
  while (count_ < 1000) {
    arrive(10, 600);
  }
  EXPECT_EQ(gauge_.position(), 0);
  EXPECT_FALSE(gauge_.is_harmful(at(5000)));
}

TEST_F(LinkDelay, recovers_from_a_step_of_the_leaders_clock) {
  arrive(-3'600'000, 2000);
  ASSERT_TRUE(gauge_.take_question(at(2000)));
  gauge_.note_answer(first + 2, at(2010));
  arrive(-3'599'000, 3000);
  EXPECT_EQ(gauge_.delay_ms(at(3000)), 0);
}

TEST_F(LinkDelay, forgets_a_position_that_the_leader_denies) {
  gauge_.note_position(first + 5, at(10));
  ASSERT_TRUE(gauge_.take_question(at(2000)));
  gauge_.note_answer(first + 1, at(2010));
  EXPECT_EQ(gauge_.delay_ms(at(9000)), 0);
}

TEST_F(LinkDelay, watches_the_queue_behind_a_slow_snapshot) {  // M-110
  gauge_.restart(at(0));
  gauge_.note_progress({.zxid = first + 1}, at(10));
  EXPECT_FALSE(gauge_.take_question(at(1000)));
  ASSERT_TRUE(gauge_.take_question(at(3000)));
  gauge_.note_answer(first + 2000, at(3010));
  EXPECT_TRUE(gauge_.is_harmful(at(4100)));
}

}  // namespace
}  // namespace quorate::migrate
