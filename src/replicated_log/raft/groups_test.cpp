// Tests elections, commits and changes under groups and weights.

#include <gtest/gtest.h>

#include "replicated_log/raft/common/membership.hpp"
#include "replicated_log/raft/testing/stepped_cores.hpp"

namespace quorate::raft {
namespace {

class WeightedVoters : public testing::SteppedCores {};

TEST_F(WeightedVoters, a_majority_without_the_weight_commits_nothing) {
  founded_.configuration.groups = {{first, 1, 1}, {second, 1, 1}, {third, 1, 10}};
  found(testing::voters({1, 2, 3}));
  const Index index = propose(second);
  for (const NodeId next : {first, second, first, second}) {
    deliver(next);
    flush(next);
    EXPECT_LT(core(next).commit_index(), index);
  }
  settle();
  EXPECT_EQ(leader().commit_index(), index);
}

TEST_F(WeightedVoters, a_leader_that_loses_its_weight_hands_over_for_good) {
  found(testing::voters({1, 2, 3}));
  ASSERT_TRUE(leader().change_members(testing::voters({1, 2, 3}), false,
                                      QuorumGroups{{first, 1, 0}, {second, 1, 0}, {third, 1, 1}}));
  EXPECT_TRUE(is_joint(leader().configuration()));
  settle();
  ASSERT_EQ(core(third).role(), Role::leader);
  EXPECT_FALSE(core(third).transfer_leadership(first));
}

TEST_F(WeightedVoters, one_more_voter_needs_joint_consensus) {
  const Configuration plain{.members = testing::voters({1, 2})};
  const QuorumGroups heavy{{first, 1, 1}, {second, 1, 1}, {third, 1, 10}};
  EXPECT_FALSE(is_joint(first_step(plain, testing::voters({1, 2, 3}))));
  const Configuration step = first_step(plain, testing::voters({1, 2, 3}), heavy);
  ASSERT_TRUE(is_joint(step));
  EXPECT_FALSE(Electorate(step).has_quorum([](NodeId id) { return id == third; }));
  EXPECT_EQ(after_joint(step).groups, heavy);
}

}  // namespace
}  // namespace quorate::raft
