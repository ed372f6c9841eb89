#include "replicated_log/node/members/preferred_leader.hpp"

#include <gtest/gtest.h>

#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::node {
namespace {

// The leader has priority 50, and returns the leadership after five seconds.
class LeaderReturn : public ::testing::Test {
 protected:
  void announce(unsigned id, unsigned priority, bool is_ready = true) {
    cluster_.core(leader_).set_priority_of(NodeId{id}, priority);
    preferred_.note_readiness(NodeId{id}, is_ready);
  }
  // Returns the server that is chosen within this time, or 0.
  std::uint64_t choice_within(int seconds) {
    NodeId choice{};
    for (int step = 0; step < 10 * seconds && choice == NodeId{}; ++step) {
      EXPECT_TRUE(cluster_.propose(leader_, "write"));
      cluster_.run(100'000);
      choice = preferred_.choose(cluster_.clock_of(leader_));
    }
    return raw(choice);
  }

  raft::testing::Cluster cluster_{std::vector<unsigned>{1, 2, 3},
                                  raft::Config{.priority = 50, .codec = raft::testing::test_codec()}, 1};
  unsigned leader_ = cluster_.elect();
  unsigned one_ = leader_ % 3 + 1;
  unsigned other_ = one_ % 3 + 1;
  PreferredLeader preferred_{cluster_.core(leader_), 5000};
};

TEST_F(LeaderReturn, goes_to_the_highest_priority_and_waits_twice_as_long_the_next_time) {
  announce(other_, 70);
  announce(one_, 100);
  EXPECT_EQ(choice_within(4), 0U);
  EXPECT_EQ(choice_within(2), one_);
  announce(one_, 100);
  EXPECT_EQ(choice_within(9), 0U);
  EXPECT_EQ(choice_within(2), one_);
}

TEST_F(LeaderReturn, never_goes_to_an_equal_priority_or_to_a_server_that_is_not_ready) {
  announce(one_, 50);
  announce(other_, 100, /*is_ready=*/false);
  EXPECT_EQ(choice_within(20), 0U);
}

TEST_F(LeaderReturn, begins_its_wait_again_after_a_lag) {
  announce(one_, 100);
  EXPECT_EQ(choice_within(3), 0U);
  cluster_.server(one_).is_stalled = true;
  EXPECT_EQ(choice_within(10), 0U);
  cluster_.server(one_).is_stalled = false;
  EXPECT_EQ(choice_within(4), 0U);
  EXPECT_EQ(choice_within(4), one_);
}

}  // namespace
}  // namespace quorate::node
