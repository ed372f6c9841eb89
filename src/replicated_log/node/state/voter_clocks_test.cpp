#include "replicated_log/node/state/voter_clocks.hpp"

#include <gtest/gtest.h>

#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::node {
namespace {

TEST(VoterClocks, a_quorum_that_is_no_majority_has_a_time_but_no_single_clock_sets_it) {
  const raft::Configuration plain{.members = raft::testing::voters({1, 2, 3, 4, 5})};
  const raft::Configuration weighted{.members = plain.members, .groups = {{NodeId{1}, 1, 10}, {NodeId{2}, 1, 1}}};
  VoterClocks clocks;
  clocks.note(NodeId{1}, WallTime{900'000}, MonoTime{});
  EXPECT_FALSE(clocks.majority(weighted, MonoTime{}, 1000));
  clocks.note(NodeId{2}, WallTime{5000}, MonoTime{});
  EXPECT_FALSE(clocks.majority(plain, MonoTime{}, 1000));
  EXPECT_EQ(clocks.majority(weighted, MonoTime{}, 1000).value().time, WallTime{5000});
}

}  // namespace
}  // namespace quorate::node
