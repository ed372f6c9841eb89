#include "replicated_log/node/members/held_entries.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

TEST(HeldEntries, remembers_what_an_incarnation_has_held) {  // F-706
  Cluster cluster(3);
  const unsigned leader = cluster.settle();
  const unsigned follower = cluster.follower();
  cluster.run_ms(500);
  const raft::Core& leading = cluster.replica(leader).core();
  const Index committed = leading.commit_index();
  ASSERT_GT(raw(committed), 0U);
  raft::Configuration configuration = leading.configuration();

  node::HeldEntries at_leader;
  at_leader.note(leading);
  EXPECT_EQ(at_leader.of(configuration, NodeId{follower}), committed);
  node::HeldEntries at_follower;
  at_follower.note(cluster.replica(follower).core());
  EXPECT_EQ(at_follower.of(configuration, NodeId{leader}), committed);
  EXPECT_EQ(at_follower.of(configuration, NodeId{6 - leader - follower}), Index{});

  const auto all = [](NodeId /*id*/) { return true; };
  EXPECT_EQ(at_leader.incumbent(leading, NodeId{follower}, true, all).acknowledged, committed);
  const auto of_leader = at_follower.incumbent(cluster.replica(follower).core(), NodeId{leader}, true, all);
  EXPECT_EQ(of_leader.acknowledged, Index{}) << "a leader commits without its own flush";

  ++configuration.members[follower - 1].incarnation_high;
  EXPECT_EQ(at_leader.of(configuration, NodeId{follower}), Index{}) << "a new incarnation has held nothing";
}

}  // namespace
}  // namespace quorate::replica::testing
