#include <array>
#include <gtest/gtest.h>

#include "simulation/lab/gossip/record.hpp"
#include "simulation/lab/gossip/spread.hpp"

namespace quorate::lab::gossip {
namespace {

// The precedence rules of L-402, written out case by case.
bool overrides(const Record& news, const Record& held) {
  const bool is_gone = held.status == Status::dead || held.status == Status::left;
  if (news.incarnation != held.incarnation) {
    return news.incarnation > held.incarnation;
  }
  switch (news.status) {
    case Status::suspect:
      return held.status == Status::alive;
    case Status::dead:
      return !is_gone;
    case Status::left:
      return held.status != Status::left;
    default:
      return false;
  }
}

TEST(Gossip, records_take_precedence_as_the_full_table_says) {  // K-131
  constexpr std::array statuses = {Status::alive, Status::suspect, Status::dead, Status::left};
  for (const Status heard : statuses) {
    for (const Status known : statuses) {
      for (const std::uint64_t incarnation : {0U, 1U, 2U}) {
        const Record news{incarnation, heard};
        const Record held{1, known};
        EXPECT_EQ(news > held, overrides(news, held)) << text_of(news) << " against " << text_of(held);
      }
    }
  }
}

// The full measurement, 1,000 seeds for each size, is `quorate lab spread`.
TEST(Gossip, spreads_within_its_bound_at_a_constant_load_for_each_member) {  // L-407, GOSSIP-02
  for (const unsigned loss : {0U, 10U}) {
    for (const Id members : {8U, 64U, 512U}) {
      const Result<Spread> spread = measure_spread({members, loss, 1, members_max / members});
      ASSERT_TRUE(spread) << spread.error().message;
      EXPECT_LE(spread->percentile(99), spread_bound(members, loss)) << members << " members, loss " << loss;
      EXPECT_GT(spread->messages_per_period, 1.8);
      EXPECT_LT(spread->messages_per_period, loss == 0 ? 2.3 : 4.5);
    }
  }
}

TEST(Gossip, a_measurement_refuses_options_that_make_no_sense) {
  EXPECT_FALSE(measure_spread({.members = members_max + 1}));
  EXPECT_FALSE(measure_spread({.loss_percent = 100}));
  EXPECT_FALSE(measure_spread({.first_seed = 2, .last_seed = 1}));
}

}  // namespace
}  // namespace quorate::lab::gossip
