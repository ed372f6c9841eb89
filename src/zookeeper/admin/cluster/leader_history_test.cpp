#include "zookeeper/admin/cluster/leader_history.hpp"

#include <gtest/gtest.h>

#include "zookeeper/admin/cluster/cluster_view.hpp"

namespace quorate::admin {
namespace {

// Server `self` has seen server 1 lead term 1 until 10 s, with an election timeout of 1 s.
class Witness {
 public:
  explicit Witness(std::uint64_t self) : history(NodeId{self}, 1000) {
    see(9'900, 1, 1);
    see(10'000, 1, 1);
  }
  static MonoTime at(std::int64_t ms) { return MonoTime{ms * 1000}; }
  void see(std::int64_t ms, std::uint64_t term, std::uint64_t leader, std::int64_t silent_ms = 0) {
    history.observe({.term = Term{term},
                     .leader = NodeId{leader},
                     .contact = at(ms - silent_ms),
                     .now = at(ms),
                     .wall_ms = static_cast<std::uint64_t>(ms)});
  }
  [[nodiscard]] const LeaderChange& latest() const { return history.changes().back(); }
  [[nodiscard]] MemberAnswer answer() const {
    return {.report = {.member = MemberReport{.changes = history.changes()}}};
  }

  LeaderHistory history;
};

TEST(leader_history, blames_a_process_that_ended) {
  Witness follower(2);
  follower.history.note_process_ended(NodeId{3}, Witness::at(10'010));
  follower.history.note_process_ended(NodeId{1}, Witness::at(10'050));
  follower.see(10'060, 1, 0);
  EXPECT_EQ(follower.history.vacancy().value_or(LeaderChange{}).cause, LeaderCause::process_ended);
  follower.see(10'090, 2, 3);
  EXPECT_FALSE(follower.history.vacancy());
  EXPECT_EQ(follower.latest().cause, LeaderCause::process_ended);
  EXPECT_EQ(follower.latest().previous, NodeId{1});
  EXPECT_EQ(follower.latest().leaderless_ms, 40U);
  EXPECT_EQ(follower.history.unplanned(), 1U);
}

TEST(leader_history, says_how_long_a_leader_was_silent) {
  Witness follower(2);
  follower.see(11'400, 1, 0);
  follower.see(11'450, 2, 2);
  EXPECT_EQ(follower.latest().leaderless_ms, 1450U);
  EXPECT_TRUE(explain(follower.latest()).starts_with("Server 1 was silent for 1.4 s"));
}

TEST(leader_history, records_nothing_when_the_same_leader_is_heard_again) {
  Witness follower(2);
  follower.see(11'400, 1, 0);
  follower.see(11'500, 1, 1);
  EXPECT_EQ(follower.history.changes().size(), 1U);
  EXPECT_FALSE(follower.history.vacancy());
}

TEST(leader_history, prefers_an_announced_shutdown_to_the_end_of_the_process) {
  Witness follower(2);
  follower.history.note_abdication({.term = Term{1}, .cause = LeaderCause::shutdown}, Witness::at(10'000));
  follower.history.note_process_ended(NodeId{1}, Witness::at(10'010));
  follower.see(10'020, 2, 2);
  EXPECT_EQ(follower.latest().cause, LeaderCause::shutdown);
  EXPECT_EQ(follower.history.unplanned(), 0U);
}

TEST(leader_history, does_not_blame_a_transfer_that_failed) {
  const Abdication transfer{.term = Term{1}, .cause = LeaderCause::requested, .successor = NodeId{3}};
  for (const auto& [ms, winner] : {std::pair(10'500, 2U), std::pair(20'000, 3U)}) {
    Witness follower(2);
    follower.history.note_abdication(transfer, Witness::at(10'000));
    follower.see(ms, 1, 1);
    follower.history.note_process_ended(NodeId{1}, Witness::at(ms));
    follower.see(ms + 20, 2, winner);
    EXPECT_EQ(follower.latest().cause, LeaderCause::process_ended) << ms;
  }
}

TEST(leader_history, of_a_leader_tells_a_pause_from_a_lost_quorum) {
  Witness paused(1);
  paused.see(15'000, 2, 2);
  EXPECT_EQ(paused.latest().cause, LeaderCause::paused);
  EXPECT_EQ(paused.latest().silence_ms, 5000U);
  Witness cut_off(1);
  cut_off.see(10'600, 1, 1, 600);
  cut_off.see(11'200, 1, 0);
  cut_off.see(30'000, 2, 2);
  EXPECT_EQ(cut_off.latest().cause, LeaderCause::lost_quorum);
}

TEST(leader_history, keeps_only_the_latest_changes) {
  Witness follower(2);
  for (std::uint64_t term = 2; term <= 500; ++term) {
    follower.see(10'000, term, 1);
  }
  EXPECT_EQ(follower.history.changes().size(), LeaderHistory::changes_max);
  EXPECT_EQ(follower.latest().term, Term{500});
}

TEST(leader_history, merges_the_best_cause_with_the_earliest_time) {
  Witness old_leader(1);
  old_leader.see(15'000, 2, 2);
  Witness follower(2);
  follower.see(11'400, 2, 2);
  const std::vector<LeaderChange> merged =
      merge_leader_changes({.members = {old_leader.answer(), {}, follower.answer()}});
  ASSERT_EQ(merged.size(), 2U);
  EXPECT_EQ(merged[0].cause, LeaderCause::paused);
  EXPECT_EQ(merged[0].time_ms, 11'400U);
  EXPECT_EQ(merged[0].leaderless_ms, 1400U);
  EXPECT_EQ(merged[1].cause, LeaderCause::startup);
}

TEST(leader_history, distrusts_a_member_that_missed_a_term) {
  Witness absent(1);
  absent.see(30'000, 3, 3);
  Witness present(3);
  present.see(11'400, 2, 2);
  present.see(13'000, 3, 3);
  const LeaderChange merged = merge_leader_changes({.members = {absent.answer(), present.answer()}}).front();
  EXPECT_EQ(merged.previous, NodeId{2});
  EXPECT_EQ(merged.cause, LeaderCause::timeout);
}

MemberAnswer member_seeing(std::uint64_t id, std::uint64_t leader) {
  return {.server = NodeId{id},
          .report = {.member = MemberReport{.term = Term{4}, .leader = NodeId{leader}, .is_serving = true}}};
}

TEST(cluster_health, follows_the_reachable_voters_and_their_leader) {
  const auto state_of = [](std::vector<MemberAnswer> members) {
    return assess_cluster({.self = NodeId{1}, .members = std::move(members)}).state;
  };
  const MemberAnswer down{.server = NodeId{3}, .reach = MemberAnswer::Reach::down};
  const MemberAnswer hung{.server = NodeId{2}, .reach = MemberAnswer::Reach::not_answering};
  MemberAnswer observer = member_seeing(4, 1);
  observer.is_voter = false;
  EXPECT_EQ(state_of({member_seeing(1, 1), member_seeing(2, 1), member_seeing(3, 1)}), "healthy");
  EXPECT_EQ(state_of({member_seeing(1, 1), member_seeing(2, 1), down}), "degraded");
  EXPECT_EQ(state_of({member_seeing(1, 2), member_seeing(2, 0), down}), "electing") << "server 2 has stepped down";
  EXPECT_EQ(state_of({member_seeing(1, 1), hung, down, observer}), "no_quorum");
}

}  // namespace
}  // namespace quorate::admin
