// Tests that a follower commits the entries that both it and its leader have flushed. Each test delivers the
// messages and completes the flushes explicitly.

#include <algorithm>
#include <gtest/gtest.h>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "raft/core.hpp"
#include "raft/testing/cluster.hpp"

namespace quorate::raft {
namespace {

constexpr NodeId first{1};
constexpr NodeId second{2};
constexpr NodeId third{3};

// Server 1 leads, and its no-op is committed everywhere.
class EarlyCommit : public ::testing::Test {
 protected:
  void found(std::vector<Member> members) {
    founded_.configuration.members = std::move(members);
    for (const Member& member : founded_.configuration.members) {
      start(member.id, founded_);
    }
    for (std::int64_t time = 0; leader().role() != Role::leader; time += 100'000) {
      leader().tick(now_ = MonoTime{time});
      settle();
    }
  }
  void start(NodeId id, const Recovered& recovered) {
    cores_.erase(id);
    cores_.try_emplace(id, Config{.self = id, .codec = testing::test_codec()}, recovered, Blob(), Prng(raw(id)));
  }
  Core& core(NodeId id) { return cores_.at(id); }
  Core& leader() { return core(first); }

  void collect(NodeId id) {
    while (core(id).has_output()) {
      Output output;
      core(id).take_output(output);
      if (output.token) {
        tokens_[id] = *output.token;
      }
      for (Envelope& envelope : output.send) {
        sent_.emplace_back(id, std::move(envelope));
      }
      for (Envelope& envelope : output.send_after_sync) {
        promised_[id].push_back(std::move(envelope));
      }
      if (!output.apply.empty()) {
        core(id).applied(output.apply.back().back().index);
      }
      reads_.insert(reads_.end(), output.reads.begin(), output.reads.end());
    }
  }
  void flush(NodeId id) {
    collect(id);
    if (const auto token = tokens_.extract(id)) {
      core(id).persisted(token.mapped());
      for (Envelope& envelope : std::exchange(promised_[id], {})) {
        sent_.emplace_back(id, std::move(envelope));
      }
    }
    collect(id);
  }
  // Delivers the pending messages for `to` whose type is in `Kinds`, or all if `Kinds` is empty. Returns their number.
  template <class... Kinds>
  std::size_t deliver(NodeId to) {
    std::size_t count = 0;
    for (auto& [from, envelope] : std::exchange(sent_, {})) {
      if (envelope.to == to && (sizeof...(Kinds) == 0 || (std::holds_alternative<Kinds>(envelope.message) || ...))) {
        EXPECT_TRUE(core(to).step(from, std::move(envelope.message)));
        ++count;
      } else {
        sent_.emplace_back(from, std::move(envelope));
      }
    }
    collect(to);
    return count;
  }
  void settle() {
    do {
      for (const auto& [id, unused] : cores_) {
        deliver(id);
        flush(id);
      }
    } while (!sent_.empty());
  }
  // Proposes a write for which a client of server `waiter` is waiting.
  Index propose(NodeId waiter) {
    const Blob command = Blob::copy("write");
    const Index index = leader().propose({&command, 1}, WallTime{}).value();
    leader().await_commit(waiter);
    collect(first);
    return index;
  }
  std::size_t announcements_of_a_write(NodeId waiter) {
    propose(waiter);
    flush(first);
    return deliver<LeaderFlushed>(waiter);
  }

  Recovered founded_;
  MonoTime now_{};
  std::map<NodeId, Core> cores_;
  std::map<NodeId, PersistToken> tokens_;
  std::map<NodeId, std::vector<Envelope>> promised_;
  std::vector<std::pair<NodeId, Envelope>> sent_;
  std::vector<std::uint64_t> reads_;
};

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

TEST_F(EarlyCommit, five_voters_do_without) {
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
  Recovered torn = founded_;
  torn.hard_state = core(second).hard_state();
  torn.entries = {core(second).log().at(Index{1})};
  torn.may_lack_last = true;
  start(second, torn);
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

}  // namespace
}  // namespace quorate::raft
