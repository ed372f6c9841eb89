#include "zookeeper/replica/front/requests/barriers.hpp"

#include <gtest/gtest.h>
#include <vector>

namespace quorate::replica {
namespace {

using Waiting = std::vector<ConnectionRef>;

constexpr ConnectionRef first{.slot = 1, .life = 1};
constexpr ConnectionRef second{.slot = 2, .life = 1};
constexpr ConnectionRef third{.slot = 3, .life = 1};

// one barrier for all that a turn gathered, and none for a turn that gathered nothing.
// Design chapter 5: whoever chose the level linearizable never rests on clocks.
TEST(Barriers, a_lease_lets_nobody_pass_who_wants_a_round) {
  Barriers barriers;
  std::vector<ConnectionRef> passed;
  barriers.join({.slot = 1, .life = 1}, true);
  const auto early = barriers.begin();
  barriers.join({.slot = 2, .life = 1}, false);
  const auto round = barriers.begin();
  barriers.join({.slot = 3, .life = 1}, true);
  const auto lease = barriers.begin();
  EXPECT_TRUE(early->by_lease && !round->by_lease && lease->by_lease);
  barriers.pass(lease->id, passed);
  EXPECT_EQ(passed, (std::vector<ConnectionRef>{{.slot = 1, .life = 1}, {.slot = 3, .life = 1}}));
  passed.clear();
  barriers.pass(early->id, passed);
  EXPECT_TRUE(passed.empty());
  barriers.pass(round->id, passed);
  EXPECT_EQ(passed, (std::vector<ConnectionRef>{{.slot = 2, .life = 1}}));
}

TEST(Barriers, a_turn_shares_one) {
  Barriers barriers;
  EXPECT_FALSE(barriers.begin().has_value());
  barriers.join(first);
  barriers.join(second);
  const auto id = barriers.begin();
  ASSERT_TRUE(id.has_value());
  EXPECT_FALSE(barriers.begin().has_value());
  Waiting passed;
  barriers.pass(id->id, passed);
  EXPECT_EQ(passed, (Waiting{first, second}));
}

// one that is under way does not cover who joins later; a later one covers who joined earlier.
TEST(Barriers, later_ones_cover_earlier_ones_only) {
  Barriers barriers;
  barriers.join(first);
  const auto early = barriers.begin();
  barriers.join(second);
  const auto late = barriers.begin();
  barriers.join(third);
  ASSERT_TRUE(early.has_value() && late.has_value());

  Waiting passed;
  barriers.pass(late->id, passed);
  EXPECT_EQ(passed, (Waiting{first, second}));
  passed.clear();
  barriers.pass(early->id, passed);
  EXPECT_TRUE(passed.empty());

  Waiting waiting;
  barriers.for_each([&](ConnectionRef connection) { waiting.push_back(connection); });
  EXPECT_EQ(waiting, Waiting{third});
}

// a refusal is about one attempt; others may still come to something.
TEST(Barriers, a_refusal_concerns_one_only) {
  Barriers barriers;
  barriers.join(first);
  const auto refused = barriers.begin();
  barriers.join(second);
  const auto other = barriers.begin();
  ASSERT_TRUE(refused.has_value() && other.has_value());
  Waiting again;
  barriers.refuse(refused->id, again);
  barriers.refuse(refused->id, again);
  EXPECT_EQ(again, Waiting{first});
  Waiting passed;
  barriers.pass(other->id, passed);
  EXPECT_EQ(passed, Waiting{second});
}

}  // namespace
}  // namespace quorate::replica
