// Tests that a follower commits the entries that a quorum with itself and its leader has flushed. Each test
// delivers the messages and completes the flushes explicitly.

#include <gtest/gtest.h>

#include "replicated_log/raft/testing/stepped_cores.hpp"

namespace quorate::raft {
namespace {

class EarlyCommit : public testing::SteppedCores {};

TEST_F(EarlyCommit, a_follower_commits_once_both_have_flushed_and_before_the_leader_knows) {
  found(testing::voters({1, 2, 3}));
  const Index index = propose(second);
  deliver(second);
  flush(second);
  EXPECT_LT(core(second).commit_index(), index) << "the leader has not flushed";
  flush(first);
  deliver(second);
  EXPECT_EQ(core(second).applied_index(), index);
  EXPECT_LT(leader().commit_index(), index);
  EXPECT_EQ(deliver<LeaderFlushed>(third), 0U) << "none of its clients waits";
}

TEST_F(EarlyCommit, the_announcement_may_overtake_the_entries_and_counts_only_after_the_own_flush) {
  found(testing::voters({1, 2, 3}));
  ASSERT_EQ(announcements_of_a_write(second), 1U);
  const Index index = leader().log().last().index;
  deliver(second);
  EXPECT_LT(core(second).commit_index(), index);
  flush(second);
  EXPECT_EQ(core(second).commit_index(), index);
}

TEST_F(EarlyCommit, a_leader_announces_only_what_is_on_its_disk) {
  found(testing::voters({1, 2, 3}));
  const Index index = propose(second);
  const PersistToken token = tokens_.at(first);
  propose(second);
  leader().persisted(token);
  collect(first);
  deliver(second);
  flush(second);
  EXPECT_EQ(core(second).commit_index(), index);
}

TEST_F(EarlyCommit, a_read_waits_until_the_leader_has_committed_what_it_announced) {
  found(testing::voters({1, 2, 3}));
  ASSERT_EQ(announcements_of_a_write(second), 1U);
  deliver(second);
  flush(second);
  leader().read_index(7, now_);
  collect(first);
  deliver<Heartbeat>(third);
  deliver<HeartbeatReply>(first);
  EXPECT_TRUE(reads_.empty()) << "a client of server 2 has seen the write";
  deliver<AppendReply>(first);
  EXPECT_EQ(reads_, std::vector<std::uint64_t>{7});
}

TEST_F(EarlyCommit, five_voters_on_fast_links_do_without) {
  found(testing::voters({1, 2, 3, 4, 5}));
  EXPECT_EQ(announcements_of_a_write(second), 0U);
}

TEST_F(EarlyCommit, an_observer_is_not_told_and_does_not_count_itself) {
  std::vector<Member> members = testing::voters({1, 2, 3, 4});
  members.back().role = MemberRole::learner;
  found(members);
  const NodeId observer = members.back().id;
  EXPECT_EQ(announcements_of_a_write(observer), 0U);
  const Index index = leader().log().last().index;
  deliver(observer);
  flush(observer);
  EXPECT_TRUE(core(observer).step(first, LeaderFlushed{.term = leader().term(), .index = index}));
  EXPECT_LT(core(observer).commit_index(), index);
  EXPECT_EQ(announcements_of_a_write(second), 1U);
}

TEST_F(EarlyCommit, nothing_is_announced_while_leases_are_on) {
  found(testing::voters({1, 2, 3}));
  leader().set_leases(true);
  EXPECT_EQ(announcements_of_a_write(second), 0U);
}

TEST_F(EarlyCommit, nothing_is_announced_while_a_configuration_is_not_committed) {
  found(testing::voters({1, 2, 3, 4}));
  ASSERT_TRUE(leader().change_members(testing::voters({1, 2, 3})));
  EXPECT_EQ(announcements_of_a_write(second), 0U);
  settle();
  EXPECT_EQ(announcements_of_a_write(second), 1U);
}

TEST_F(EarlyCommit, nothing_is_announced_before_an_entry_of_the_term_is_committed) {
  found(testing::voters({1, 2, 3}));
  ASSERT_TRUE(leader().transfer_leadership(third));
  collect(first);
  for (const NodeId next : {third, second, third}) {
    deliver(next);
    flush(next);
  }
  ASSERT_EQ(core(third).role(), Role::leader);
  const Blob command = Blob::copy("write");
  ASSERT_TRUE(core(third).propose({&command, 1}, WallTime{}));
  core(third).await_commit(second);
  flush(third);
  EXPECT_EQ(deliver<LeaderFlushed>(second), 0U);
}

TEST_F(EarlyCommit, a_server_in_doubt_does_not_count_itself) {
  found(testing::voters({1, 2, 3}));
  restart_in_doubt(second);
  const Index index = propose(second);
  flush(first);
  deliver(second);
  flush(second);
  ASSERT_EQ(core(second).durable_index(), index);
  EXPECT_LT(core(second).commit_index(), index);
}

TEST_F(EarlyCommit, the_survey_of_a_damaged_leader_makes_its_announcements_void) {
  found(testing::voters({1, 2, 3}));
  const Index index = propose(second);
  flush(first);
  Recovered damaged = founded_;
  damaged.hard_state = leader().hard_state();
  damaged.entries = {leader().log().at(Index{1})};
  damaged.loss = Loss{.ceiling = leader().log().last(), .configuration = {}};
  start(first, damaged);
  core(first).tick(now_);
  flush(first);
  ASSERT_EQ(deliver<LogReport>(second), 1U);
  flush(second);
  deliver(second);  // The entry and its announcement come late.
  flush(second);
  EXPECT_LT(core(second).commit_index(), index) << "it has told the survey that it lacks this entry";
}

TEST_F(EarlyCommit, a_former_leader_in_doubt_leaves_its_term_before_it_answers_a_survey) {
  found(testing::voters({1, 2, 3}));
  const Term led = leader().term();
  restart_in_doubt(first);
  ASSERT_TRUE(core(first).step(
      third, LogReport{.term = led, .attempt = 1, .last = {}, .ceiling = {}, .configuration = {}, .is_inquiry = true}));
  EXPECT_GT(core(first).term(), led);
}

// Five voters on slow links. A write of server 2 has reached the disk of that server alone.
class VoterCommit : public testing::SteppedCores {
 protected:
  VoterCommit() {
    links_ = {.is_slow = true};
    found(testing::voters({1, 2, 3, 4, 5}));
    index_ = propose(second);
    store_at(second);
  }
  void store_at(NodeId id) {
    deliver<AppendRequest, CommitMark>(id);
    flush(id);
  }
  bool is_committed() {
    deliver<VoterFlushed, LeaderFlushed>(second);
    return core(second).commit_index() >= index_;
  }

  Index index_{};
};

TEST_F(VoterCommit, needs_a_quorum_and_no_reply_to_the_leader) {
  store_at(first);
  EXPECT_EQ(deliver<LeaderFlushed>(second), 0U) << "the two are no quorum";
  EXPECT_FALSE(is_committed());
  deliver(third);
  EXPECT_FALSE(is_committed()) << "server 3 has not flushed";
  flush(third);
  EXPECT_TRUE(is_committed());
  EXPECT_LT(leader().commit_index(), index_);
}

TEST_F(VoterCommit, needs_the_leader_in_the_quorum) {
  store_at(third);
  store_at(NodeId{4});
  EXPECT_FALSE(is_committed());
  store_at(first);
  EXPECT_TRUE(is_committed());
}

TEST_F(VoterCommit, ignores_another_term_and_a_process_that_has_ended) {
  store_at(third);
  ASSERT_FALSE(is_committed());
  core(second).process_is_gone(third);
  ASSERT_TRUE(core(second).step(NodeId{4}, VoterFlushed{.term = Term{raw(leader().term()) - 1}, .index = index_}));
  store_at(first);
  EXPECT_FALSE(is_committed());
}

TEST_F(VoterCommit, a_doubt_ends_only_with_the_marked_entry) {
  store_at(third);
  sent_.clear();
  restart_in_doubt(third);
  for (int round = 0; round < 5; ++round) {
    now_ = after_ms(now_, 100);
    for (auto& [id, each] : cores_) {
      each.tick(now_);
      deliver<Heartbeat, HeartbeatReply, ReadRequest, ReadReply>(id);
    }
  }
  EXPECT_TRUE(core(third).is_in_doubt());
}

}  // namespace
}  // namespace quorate::raft
