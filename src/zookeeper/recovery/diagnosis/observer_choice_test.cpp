// Tests the doctor's steps beside an observer that has more than the voters.

#include <gtest/gtest.h>

#include "zookeeper/recovery/diagnosis/advice.hpp"

namespace quorate::recovery {
namespace {

// The voters 1 to 3 wait at entry 50. The observer 4 has committed entry 60.
class ObserverAhead : public ::testing::Test {
 protected:
  ObserverAhead() {
    const formats::LoggedVoters voters{.members = {{NodeId{1}, 11, 101}, {NodeId{2}, 12, 102}, {NodeId{3}, 13, 103}}};
    for (std::uint64_t id = 1; id <= 4; ++id) {
      reports.push_back({.server = NodeId{id},
                         .data_path = "/data",
                         .log_path = "/data",
                         .state = ServerReport::State::waiting,
                         .idle_timeouts = 60,
                         .directory = ServerReport::Directory::own,
                         .owner = NodeId{id},
                         .incarnation = 10 + id,
                         .end = end_at(id == 4 ? 60 : 50),
                         .voter_sets = {voters}});
      said.mounts_checked.push_back(NodeId{id});
    }
    reports[3].is_voter = false;
  }

  static DataEnd end_at(std::uint64_t last) {
    const formats::Leadership only{.term = Term{1}, .first = Index{1}, .last = Index{last}, .noop = 5};
    return {.cluster = 7,
            .term = Term{1},
            .index = Index{last},
            .zxid = last,
            .ancestry = {.lineage = {only}, .committed = Index{last}}};
  }
  [[nodiscard]] Advice ask() const { return advise(reports, next_step(reports, said), {.said = said}); }
  void stop_all() {
    for (ServerReport& report : reports) {
      report.state = ServerReport::State::stopped;
    }
  }

  ServerReports reports;
  Statements said;
};

TEST_F(ObserverAhead, both_histories_are_offered_and_the_observers_comes_first) {
  const Advice advice = ask();
  ASSERT_EQ(advice.id, "choose");
  EXPECT_TRUE(advice.instructions.at(0).command.ends_with("--keep 4"));
  EXPECT_TRUE(advice.instructions.at(1).command.ends_with("--keep 1"));
  EXPECT_TRUE(advice.loss.contains("With --keep 4: No write.")) << advice.loss;
  EXPECT_TRUE(advice.loss.contains("With --keep 1: The writes after zxid 0x32")) << advice.loss;
}

TEST_F(ObserverAhead, either_choice_starts_a_new_cluster_and_stops_the_observer_last) {
  for (const NodeId kept : {NodeId{4}, NodeId{1}}) {
    said.kept = kept;
    const Step step = next_step(reports, said);
    ASSERT_EQ(step.kind, Step::Kind::go_on);
    EXPECT_EQ(step.source.value_or(Source{}).server, kept);
    std::string steps;
    for (const Instruction& each : ask().instructions) {
      steps += each.text;
    }
    EXPECT_TRUE(steps.contains("Stop servers 1, 2, 3.Stop server 4 only after that.")) << steps;
    EXPECT_EQ(ask().loss.contains("only in the data of server 4"), kept == NodeId{1}) << ask().loss;
  }
}

TEST_F(ObserverAhead, stopped_voters_are_not_started) {
  stop_all();
  EXPECT_EQ(ask().id, "choose");
}

TEST_F(ObserverAhead, a_report_without_an_ancestry_is_judged_by_what_was_applied) {
  reports[3].end.ancestry = {};
  reports[3].applied = Index{60};
  EXPECT_EQ(ask().id, "choose");
}

TEST_F(ObserverAhead, uncommitted_entries_are_no_reason_to_give_anything_up) {
  reports[3].end.ancestry.committed = Index{50};
  EXPECT_EQ(ask().id, "read_log");
  stop_all();
  EXPECT_EQ(ask().id, "start");
}

TEST_F(ObserverAhead, a_voter_with_the_writes_is_simply_started) {
  reports[2].end = end_at(60);
  reports[2].state = ServerReport::State::stopped;
  EXPECT_EQ(ask().id, "start");
}

TEST_F(ObserverAhead, the_voter_with_the_writes_starts_before_a_reverted_quorum) {
  reports[2].end = end_at(60);
  stop_all();
  EXPECT_EQ(ask().instructions.at(0).text, "Start server 3.");
  EXPECT_TRUE(ask().reason.starts_with("The disks of servers 1, 2 may have gone back in time")) << ask().reason;
  reports[2].state = ServerReport::State::waiting;
  EXPECT_EQ(ask().instructions.at(0).text, "Start servers 1, 2, 4.");
}

TEST_F(ObserverAhead, a_lagging_minority_starts_with_the_others) {
  reports[1].end = reports[2].end = end_at(60);
  stop_all();
  EXPECT_EQ(ask().instructions.at(0).text, "Start servers 1, 2, 3, 4.");
  EXPECT_FALSE(ask().reason.contains("set back")) << ask().reason;
}

TEST_F(ObserverAhead, a_start_beside_an_unseen_server_says_what_it_assumes) {
  stop_all();
  reports[3] = {.server = NodeId{4}, .is_voter = false, .state = ServerReport::State::not_seen};
  EXPECT_TRUE(ask().reason.contains("assumes that no disk was set back")) << ask().reason;
  said.gone = {NodeId{4}};
  EXPECT_FALSE(ask().reason.contains("set back")) << ask().reason;
}

// The voters have heard the observer, which no longer answers.
class ObserverHeard : public ObserverAhead {
 protected:
  ObserverHeard() {
    reports[3] = {.server = NodeId{4}, .is_voter = false, .state = ServerReport::State::not_seen};
    for (std::size_t at = 0; at < 3; ++at) {
      reports[at].heard =
          formats::HeardCommit{.from = NodeId{4}, .end = {.cluster = 7, .term = Term{1}, .index = Index{60}}};
    }
  }
  void stop(std::size_t at) {
    reports[at].state = ServerReport::State::stopped;
    reports[at].heard.reset();
  }
};

TEST_F(ObserverHeard, a_new_cluster_starts_with_a_stated_loss_once_it_is_gone_for_good) {
  EXPECT_EQ(ask().id, "look");
  EXPECT_TRUE(ask().reason.contains("Do not simply restart the voters")) << ask().reason;
  said.gone = {NodeId{4}};
  EXPECT_EQ(ask().id, "go_on");
  EXPECT_TRUE(ask().loss.contains("Expect such writes, because server 4 has reported that entry 60")) << ask().loss;
}

TEST_F(ObserverHeard, voters_that_have_not_heard_it_are_started_only_if_one_has_the_entry) {
  stop(1);
  stop(2);
  EXPECT_EQ(ask().id, "look");
  reports[2].end = end_at(60);
  EXPECT_EQ(ask().instructions.at(0).text, "Start server 3.");
}

TEST_F(ObserverHeard, its_log_is_the_source_even_if_it_has_not_recorded_the_commit) {
  reports[3] = reports[0];
  reports[3].server = reports[3].owner = NodeId{4};
  reports[3].is_voter = false;
  reports[3].end = end_at(60);
  reports[3].end.ancestry.committed = Index{50};
  stop(3);
  EXPECT_EQ(next_step(reports, said).source.value_or(Source{}).server, NodeId{4});
}

}  // namespace
}  // namespace quorate::recovery
