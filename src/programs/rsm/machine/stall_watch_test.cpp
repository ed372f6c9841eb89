#include "programs/rsm/machine/stall_watch.hpp"

#include <gtest/gtest.h>

namespace quorate::rsm {
namespace {

// The stall timeout is 100 and the election timeout 10. The leader has been at index 5 since the time 0.
class Stalls : public ::testing::Test {
 protected:
  Stalls() { watch_.begin_call(MonoTime{}); }
  void hear(std::uint64_t member, std::uint64_t applied, std::int64_t first, std::int64_t last) {
    watch_.note_report(NodeId{member}, Index{applied}, Index{5}, MonoTime{first});
    watch_.note_report(NodeId{member}, Index{applied}, Index{5}, MonoTime{last});
  }
  std::uint64_t successor(std::int64_t now) { return raw(watch_.take_successor(MonoTime{now})); }

  StallWatch watch_{100, 10};
};

TEST_F(Stalls, members_that_are_ahead_are_tried_in_turn_after_the_timeout) {
  hear(2, 6, 2, 99);
  hear(3, 6, 1, 99);
  EXPECT_EQ(successor(99), 0U);
  EXPECT_EQ(successor(100), 3U);
  EXPECT_EQ(successor(101), 0U);
  hear(2, 6, 101, 160);
  hear(3, 6, 101, 160);
  EXPECT_EQ(successor(160), 2U);
}

TEST_F(Stalls, a_member_that_is_level_or_barely_ahead_or_silent_is_no_successor) {
  hear(2, 5, 1, 200);
  hear(3, 6, 151, 200);
  hear(4, 6, 1, 189);
  EXPECT_EQ(successor(200), 0U);
  watch_.end_call(Index{6});
  watch_.begin_call(MonoTime{200});
  hear(3, 6, 300, 300);
  EXPECT_EQ(successor(300), 0U) << "a lead ends when the leader has caught up";
}

TEST_F(Stalls, a_leader_with_many_shorter_calls_hands_over_when_it_is_a_timeout_behind) {
  hear(2, 9, 1, 79);
  watch_.end_call(Index{6});
  hear(2, 9, 80, 80);
  watch_.begin_call(MonoTime{80});
  hear(2, 9, 90, 100);
  EXPECT_EQ(successor(100), 0U);
  EXPECT_EQ(successor(101), 2U);
}

TEST_F(Stalls, a_follower_reports_only_between_calls) {
  EXPECT_FALSE(watch_.take_report(MonoTime{50}));
  watch_.end_call(Index{5});
  EXPECT_TRUE(watch_.take_report(MonoTime{50}));
  EXPECT_FALSE(watch_.take_report(MonoTime{54}));
  EXPECT_TRUE(watch_.take_report(MonoTime{55}));
}

}  // namespace
}  // namespace quorate::rsm
