// Tests that a follower confirms a read in one round trip.

#include <gtest/gtest.h>

#include "replicated_log/raft/testing/stepped_cores.hpp"

namespace quorate::raft {
namespace {

class OneTripRead : public testing::SteppedCores {
 protected:
  OneTripRead() { links_ = {.is_slow = true}; }

  void read(std::uint64_t id) {
    core(second).read_index(id, now_);
    collect(second);
  }
  // Returns how many reads are done after this server has answered its queries.
  std::size_t done_after(NodeId voter) {
    deliver<TermQuery>(voter);
    deliver<TermAnswer>(second);
    return reads_.size();
  }
};

TEST_F(OneTripRead, among_three_voters_only_the_leader_is_asked) {
  found(testing::voters({1, 2, 3}));
  read(1);
  EXPECT_EQ(done_after(first), 1U);
  EXPECT_TRUE(sent_.empty());
}

TEST_F(OneTripRead, needs_a_quorum_that_includes_the_leader) {
  found(testing::voters({1, 2, 3, 4, 5}));
  read(1);
  EXPECT_EQ(done_after(third), 0U);
  EXPECT_EQ(done_after(NodeId{4}), 0U);
  EXPECT_EQ(done_after(first), 1U);
  read(2);
  EXPECT_EQ(done_after(first), 1U);
  EXPECT_EQ(done_after(third), 2U);
}

TEST_F(OneTripRead, an_answer_from_before_the_read_does_not_count) {
  found(testing::voters({1, 2, 3, 4, 5}));
  read(1);
  done_after(first);
  ASSERT_EQ(done_after(third), 1U);
  deliver<TermQuery>(NodeId{4});
  read(2);
  EXPECT_EQ(done_after(first), 1U);
}

TEST_F(OneTripRead, a_voter_in_doubt_does_not_answer) {
  found(testing::voters({1, 2, 3, 4, 5}));
  restart_in_doubt(third);
  read(1);
  done_after(first);
  EXPECT_EQ(done_after(third), 0U);
}

TEST_F(OneTripRead, the_leader_confirms_it_if_the_other_queries_are_lost) {
  found(testing::voters({1, 2, 3, 4, 5}));
  read(1);
  std::erase_if(sent_, [](const auto& each) { return each.second.to != first; });
  settle();
  EXPECT_EQ(reads_.size(), 1U);
}

TEST_F(OneTripRead, waits_for_a_write_that_another_follower_has_committed_early) {
  found(testing::voters({1, 2, 3}));
  ASSERT_EQ(announcements_of_a_write(third), 1U);
  read(1);
  EXPECT_EQ(done_after(first), 0U);
  settle();
  EXPECT_EQ(reads_.size(), 1U);
}

}  // namespace
}  // namespace quorate::raft
