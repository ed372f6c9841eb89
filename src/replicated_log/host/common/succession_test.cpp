// Tests when a member leaves after an accepted loss, and when that could result in two clusters.

#include "replicated_log/host/common/succession.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/host/common/split_risk.hpp"

namespace quorate::host {
namespace {

using ::testing::HasSubstr;

constexpr paxos::ClusterId damaged_cluster{.high = 7, .low = 8};

std::vector<NodeId> numbered(std::initializer_list<std::uint64_t> numbers) {
  std::vector<NodeId> ids;
  for (const std::uint64_t number : numbers) {
    ids.push_back(NodeId{number});
  }
  return ids;
}

raft::LogId entry_at(std::uint64_t index) {
  return {.term = Term{1}, .index = Index{index}};
}

// Server 1 of three, whose log ends at entry 10.
class Leaving : public ::testing::Test {
 protected:
  using Stance = paxos::LossNote::Stance;

  void answers(std::uint64_t id, std::optional<paxos::ClusterId> cluster, bool is_led = false) {
    paxos::Answer answer{.is_led = is_led};
    if (cluster) {
      answer.cluster = paxos::Cluster{.id = *cluster, .founders = {{.seat = {NodeId{3}, {}}, .address = {}}}};
    }
    said_.emplace_back(NodeId{id}, paxos::FoundingMessage{.sender = {}, .content = answer});
  }
  void notes(std::uint64_t id, std::uint64_t last, Stance stance = Stance::waits) {
    answers(id, stance == Stance::has_left ? std::nullopt : std::optional(damaged_cluster));
    const paxos::LossNote note{
        .cluster = damaged_cluster, .last_term = Term{1}, .last_index = Index{last}, .stance = stance};
    said_.emplace_back(NodeId{id}, paxos::FoundingMessage{.sender = {}, .content = note});
  }
  // Runs for a minute, during which the other servers repeat their messages. They are silent afterwards.
  Succession::Step after_a_minute() {
    Succession::Step step;
    for (int second = 0; second < 60; ++second) {
      now_ = after_ms(now_, 1000);
      for (const auto& [from, message] : said_) {
        succession_.hear(from, message, now_);
      }
      step = succession_.tick(view_, now_);
    }
    said_.clear();
    return step;
  }

  Succession succession_{NodeId{1}, damaged_cluster, 1'000'000};
  Succession::View view_{
      .voters = numbered({1, 2, 3}), .last = entry_at(10), .is_incomplete = true, .is_accepted = true};
  std::vector<std::pair<NodeId, paxos::FoundingMessage>> said_;
  MonoTime now_{};
};

TEST_F(Leaving, no_timeout_stands_in_for_the_operator) {
  view_.is_accepted = false;
  notes(2, 10);
  EXPECT_FALSE(after_a_minute().founds);
  notes(2, 10);
  notes(4, 10, Stance::accepts);
  EXPECT_TRUE(after_a_minute().founds) << "the command was run on an observer";
}

TEST_F(Leaving, the_accepting_member_stays_until_a_majority_would_follow) {
  notes(4, 10);
  answers(2, damaged_cluster);  // A member that sends no notes may not follow.
  const Succession::Step step = after_a_minute();
  EXPECT_FALSE(step.founds);
  EXPECT_THAT(step.wait, HasSubstr("Start servers 2, 3"));
  answers(2, std::nullopt);
  EXPECT_TRUE(after_a_minute().founds);
  EXPECT_FALSE(after_a_minute().founds) << "the empty server has fallen silent";
}

TEST_F(Leaving, the_accepting_member_stays_while_another_one_knows_more) {
  notes(2, 10);
  notes(3, 11);
  EXPECT_FALSE(after_a_minute().founds);
  notes(2, 10);
  answers(3, damaged_cluster, true);
  EXPECT_FALSE(after_a_minute().founds);
  notes(2, 10, Stance::objects);
  EXPECT_THAT(after_a_minute().wait, HasSubstr("rescue"));
  notes(2, 9, Stance::has_left);
  EXPECT_THAT(after_a_minute().wait, HasSubstr("set aside the data of server 2"));
  notes(2, 9);
  EXPECT_TRUE(after_a_minute().founds);
}

TEST_F(Leaving, a_member_that_stopped_just_before_the_acceptance_does_not_count) {
  view_.is_accepted = false;
  notes(2, 10);
  after_a_minute();
  view_.is_accepted = true;
  for (std::int64_t second = 1; second < 10; ++second) {
    EXPECT_FALSE(succession_.tick(view_, after_ms(now_, 1000 * second)).founds);
  }
}

TEST_F(Leaving, a_member_follows_only_a_server_that_has_kept_all_its_entries) {
  view_.is_accepted = false;
  notes(2, 9, Stance::has_left);
  EXPECT_EQ(after_a_minute().follows, NodeId{});
  notes(2, 10, Stance::has_left);
  EXPECT_EQ(after_a_minute().follows, NodeId{2});
  view_.is_led = true;
  notes(2, 10, Stance::has_left);
  EXPECT_EQ(after_a_minute().follows, NodeId{});
}

TEST_F(Leaving, a_late_member_follows_a_successor_and_no_other_cluster) {
  const paxos::Backup backup{.fingerprint = 5, .source = damaged_cluster};
  answers(2, paxos::restored_cluster_id(backup, 8), true);
  EXPECT_EQ(after_a_minute().follows, NodeId{});
  const paxos::ClusterId first = paxos::successor_id(backup, 99);
  for (const paxos::ClusterId& cluster : {first, paxos::successor_id({.fingerprint = 6, .source = first}, 98)}) {
    answers(2, cluster, true);
    EXPECT_EQ(after_a_minute().follows, NodeId{3});
    EXPECT_FALSE(paxos::is_successor(damaged_cluster, cluster));
  }
}

raft::Configuration of_voters(const std::vector<NodeId>& ids) {
  raft::Configuration configuration;
  for (const NodeId id : ids) {
    configuration.members.push_back({.id = id, .incarnation_high = 1});
  }
  return configuration;
}

MemberEvidence three_voters() {
  return {.kept = {{.id = entry_at(2), .configuration = of_voters(numbered({1, 2, 3}))}},
          .commit = Index{10},
          .last = entry_at(10),
          .marked = entry_at(2)};
}

bool risks_split(const std::vector<NodeId>& lost_voters, const std::vector<NodeId>& listed, std::uint64_t commit) {
  raft::Entry entry;
  entry.term = Term{1};
  entry.index = Index{15};
  entry.kind = raft::EntryKind::configuration;
  entry.command = formats::configuration_codec().encode(of_voters(lost_voters));
  const std::vector<raft::SalvagedRun> runs{
      {.previous_term = {}, .entries = std::vector<raft::Entry>{entry}, .commit = Index{commit}}};
  MemberEvidence evidence = three_voters();
  evidence.marked = entry_at(15);
  evidence.salvage = runs;
  return find_split_risk(evidence, {.voters = listed}, NodeId{1}).has_value();
}

TEST(SplitRisk, the_servers_that_remain_must_be_no_quorum_of_a_lost_configuration) {
  const std::vector<NodeId> three = numbered({1, 2, 3});
  const std::vector<NodeId> five = numbered({1, 2, 3, 4, 5});
  EXPECT_FALSE(risks_split(three, three, 15));
  EXPECT_FALSE(risks_split(numbered({1, 2, 3, 4}), three, 15));
  EXPECT_TRUE(risks_split(five, three, 15));
  EXPECT_TRUE(risks_split(numbered({1, 3, 4}), three, 15));
  EXPECT_TRUE(risks_split(numbered({3}), three, 15));
  EXPECT_FALSE(risks_split(five, five, 15));
  EXPECT_TRUE(risks_split(five, five, 14)) << "servers 2 and 3 may not have the change";
}

TEST(SplitRisk, the_mark_shows_a_change_whose_entry_is_gone) {
  MemberEvidence evidence = three_voters();
  EXPECT_FALSE(find_split_risk(evidence, {.voters = numbered({1, 2, 3})}, NodeId{1}));
  evidence.marked = entry_at(15);
  EXPECT_TRUE(find_split_risk(evidence, {.voters = numbered({1, 2, 3})}, NodeId{1}));
  evidence.kept.clear();
  EXPECT_FALSE(find_split_risk(evidence, {.voters = numbered({1, 2, 3})}, NodeId{1}))
      << "it may be the first configuration";
}

}  // namespace
}  // namespace quorate::host
