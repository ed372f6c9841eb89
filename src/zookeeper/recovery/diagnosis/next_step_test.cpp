// Tests the diagnosis and the rules for copies in situations that the simulated incidents do not produce (R-430,
//

#include <gtest/gtest.h>

#include "replicated_log/host/common/copy_rules.hpp"
#include "replicated_log/paxos/restore.hpp"
#include "support/base/text.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"

namespace quorate::recovery {
namespace {

using enum Step::Kind;

// Three intact members that have waited for long.
class Reports : public ::testing::Test {
 protected:
  Reports() {
    const formats::LoggedVoters voters{.members = {{NodeId{1}, 11, 101}, {NodeId{2}, 12, 102}, {NodeId{3}, 13, 103}}};
    for (const formats::LoggedVoter& voter : voters.members) {
      reports.push_back({.server = voter.id,
                         .address = voter.address,
                         .data_path = "/data",
                         .log_path = "/data",
                         .state = ServerReport::State::waiting,
                         .idle_timeouts = 60,
                         .directory = ServerReport::Directory::own,
                         .owner = voter.id,
                         .incarnation = voter.incarnation,
                         .end = {.cluster = 7, .term = Term{2}, .index = Index{50}, .zxid = 50},
                         .voter_sets = {voters}});
    }
  }

  void give_directory(std::size_t to, std::uint64_t of, bool is_file_copy) {
    reports[to].directory = ServerReport::Directory::copy;
    reports[to].owner = NodeId{of};
    reports[to].incarnation = 10 + of;
    reports[to].is_file_copy = is_file_copy;
  }
  void make_empty(std::size_t at) {
    reports[at] = {.server = reports[at].server,
                   .address = reports[at].address,
                   .state = ServerReport::State::waiting,
                   .idle_timeouts = 60,
                   .directory = ServerReport::Directory::empty};
  }
  [[nodiscard]] Step::Kind kind() const { return next_step(reports, said).kind; }

  ServerReports reports;
  Statements said{.mounts_checked = {NodeId{1}, NodeId{2}, NodeId{3}}};
};

// The intact voters elect no leader while they lack a commit of the damaged one. So the doctor must not advise waiting.
TEST_F(Reports, an_intact_quorum_is_not_awaited_if_a_damaged_voter_is_ahead_of_it) {
  reports[0].damage = ServerReport::Damage::log;
  EXPECT_EQ(kind(), read_log);
  reports[0].end = {.cluster = 7, .term = Term{2}, .index = Index{60}, .zxid = 60};
  EXPECT_NE(kind(), read_log);
}

TEST_F(Reports, a_server_with_writes_only_in_memory_is_stopped_before_a_source_is_chosen) {
  reports[0].applied = Index{70};
  EXPECT_EQ(kind(), read_log) << "a quorum runs";
  reports[1] = {.server = NodeId{2}};
  reports[2] = {.server = NodeId{3}};
  said.gone = {NodeId{2}, NodeId{3}};
  const Step step = next_step(reports, said);
  EXPECT_EQ(step.kind, stop);
  EXPECT_EQ(step.servers, std::vector{NodeId{1}});
  EXPECT_TRUE(advise(reports, step, {.said = said}).loss.starts_with("Entries 51 to 70,"));
  reports[0].end = {.cluster = 7, .term = Term{2}, .index = Index{70}, .zxid = 70};
  EXPECT_EQ(kind(), go_on);
}

TEST_F(Reports, an_old_quorum_waits_for_a_choice_and_can_go_on_without_its_replacement) {
  ServerReport& rescued = reports[2];
  rescued.origin = DataEnd{.cluster = 7, .term = Term{2}, .index = Index{40}, .zxid = 40};
  rescued.end = {.cluster = paxos::replacement_id({.source = {.high = 7}}, 1).high,
                 .term = Term{3},
                 .index = Index{45},
                 .zxid = 9000};
  rescued.incarnation = 99;
  rescued.voter_sets = {formats::LoggedVoters{.members = {{NodeId{3}, 99, 103}}}};
  rescued.state = ServerReport::State::serving;
  const Advice choice = advise(reports, next_step(reports, said), {.said = said});
  EXPECT_EQ(choice.id, "choose");
  EXPECT_TRUE(choice.reason.starts_with("The cluster of servers 1, 2 elects no leader")) << choice.reason;
  said.kept = NodeId{3};
  EXPECT_EQ(next_step(reports, said).servers, (std::vector{NodeId{1}, NodeId{2}}));
  said.kept = NodeId{1};
  EXPECT_EQ(kind(), set_aside);
  EXPECT_EQ(next_step(reports, said).servers, std::vector{NodeId{3}});
}

TEST_F(Reports, no_data_is_given_up_while_an_intact_quorum_runs) {
  EXPECT_EQ(kind(), read_log);
  reports[0].unheard = {NodeId{2}};
  EXPECT_EQ(kind(), check_network);
  reports[1].obstacle = "its disk is full";
  EXPECT_EQ(kind(), remove_cause);
  reports[2].idle_timeouts = 2;
  EXPECT_EQ(kind(), Step::Kind::wait);
}

TEST_F(Reports, a_loss_needs_every_server_to_be_seen_or_gone_and_the_mounts_to_be_checked) {
  make_empty(0);
  reports[1] = {.server = NodeId{2}};
  EXPECT_EQ(kind(), look);
  said.gone = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(next_step(reports, said).target, NodeId{3}) << "a server that answers is not gone";
  said.mounts_checked.clear();
  EXPECT_EQ(kind(), check_mounts);
}

TEST_F(Reports, a_copy_beside_a_lost_voter_has_a_way_on) {
  reports[0].is_file_copy = true;
  EXPECT_EQ(kind(), read_log);
  EXPECT_TRUE(next_step(reports, said).copies.empty());
  reports[2] = {.server = NodeId{3}};
  said.mounts_checked.clear();
  const auto expect_trust_first = [this](std::string_view id) {
    const Advice advice = advise(reports, next_step(reports, said), {.said = said});
    EXPECT_EQ(advice.id, id);
    EXPECT_EQ(advice.instructions.front().command, "touch /data/trust-copy");
    EXPECT_TRUE(advice.instructions.front().text.starts_with("Only if the directory of server 1"));
  };
  expect_trust_first("look");
  said.gone = {NodeId{3}};
  expect_trust_first("check_mounts");
  said.mounts_checked = {NodeId{1}, NodeId{2}};
  expect_trust_first("go_on");
  EXPECT_TRUE(advise(reports, next_step(reports, said), {.said = said}).loss.contains("Expect such writes"));
  make_empty(1);
  EXPECT_TRUE(next_step(reports, said).copies.empty()) << "the copy would still have no quorum";
}

// All three directories were moved, and the servers are stopped.
class Copies : public Reports {
 protected:
  Copies() {
    for (ServerReport& report : reports) {
      report.is_file_copy = true;
      report.state = ServerReport::State::stopped;
    }
  }
};

TEST_F(Copies, are_started_if_every_voter_has_its_own_directory) {
  said.mounts_checked.clear();
  said.backup = reports[0].end;
  EXPECT_EQ(kind(), start);
  EXPECT_EQ(next_step(reports, said).servers.size(), 3U);
  reports[0].state = reports[1].state = ServerReport::State::waiting;
  EXPECT_EQ(kind(), start);
  EXPECT_EQ(next_step(reports, said).servers, std::vector<NodeId>{NodeId{3}});
  reports[2].state = ServerReport::State::waiting;
  reports[2].idle_timeouts = 0;
  EXPECT_EQ(kind(), Step::Kind::wait);
}

TEST_F(Copies, are_not_started_while_a_voter_is_gone_or_damaged) {
  said.gone = {NodeId{3}};
  EXPECT_EQ(kind(), go_on);
  said.gone.clear();
  reports[2].damage = ServerReport::Damage::unusable;
  EXPECT_EQ(kind(), go_on);
}

TEST_F(Copies, are_not_started_if_later_writes_exist_elsewhere) {
  const DataEnd later{.cluster = 7, .term = Term{2}, .index = Index{60}, .zxid = 60};
  said.backup = later;
  EXPECT_EQ(kind(), go_on);
  said.backup.reset();
  reports[1].aside = later;
  EXPECT_EQ(kind(), go_on);
}

// Servers 1 and 2 have aborted twice at entry 40, and server 3 waits for them.
class Aborts : public Reports {
 protected:
  Aborts() {
    reports[0].state = reports[1].state = ServerReport::State::stopped;
    reports[0].abort = reports[1].abort = {.entry = Index{40}, .count = 2};
    reports[1].end.index = Index{51};
    reports[1].end.zxid = 51;
    reports[2].applied = Index{39};
  }
};

TEST_F(Aborts, at_one_entry_lead_to_a_rescue_that_ends_before_it) {
  reports[0].state = ServerReport::State::waiting;                   // A supervisor has just started it again.
  reports[0].idle_timeouts = 0;
  const Step step = next_step(reports, said);
  EXPECT_EQ(step.kind, go_on);
  EXPECT_EQ(step.target, NodeId{2});
  const Advice advice = advise(reports, step, {.said = said});
  EXPECT_TRUE(advice.reason.starts_with("Repeated aborts stop servers 1, 2 at entry 40")) << advice.reason;
  EXPECT_TRUE(advice.loss.contains("any write after entry 39 (zxid 0x27)")) << advice.loss;
}

TEST_F(Aborts, cost_no_data_before_every_server_was_seen_and_has_tried_the_entry) {
  said.mounts_checked.clear();
  EXPECT_EQ(kind(), check_mounts);
  reports[2].state = ServerReport::State::stopped;
  EXPECT_EQ(kind(), start);
  EXPECT_EQ(next_step(reports, said).servers, std::vector{NodeId{3}});
  reports[2] = {.server = NodeId{3}};
  EXPECT_EQ(kind(), look);
}

TEST_F(Aborts, that_leave_a_quorum_or_have_passed_are_harmless) {
  const std::vector<void (*)(ServerReports&)> harmless{
      [](ServerReports& all) { all[0].abort.count = all[1].abort.count = 1; },
      [](ServerReports& all) { all[0].abort = {}; },
      [](ServerReports& all) { all[0].abort.entry = Index{30}; },
      [](ServerReports& all) { all[0].applied = all[1].applied = Index{40}; },
      [](ServerReports& all) { all[0].journal.last_zxid = all[1].journal.last_zxid = 40; },
      [](ServerReports& all) { all[2].state = ServerReport::State::serving; }};
  for (const auto change : harmless) {
    ServerReports changed = reports;
    change(changed);
    EXPECT_EQ(next_step(changed, said).kind, start);
    EXPECT_FALSE(next_step(changed, said).abort.has_value());
  }
}

TEST_F(Aborts, at_an_entry_that_another_server_has_applied_cost_no_data) {
  reports[2].applied = Index{40};
  EXPECT_EQ(kind(), read_log);
}

TEST_F(Aborts, of_the_last_server_have_a_way_on) {
  reports[1] = {.server = NodeId{2}};
  reports[2] = {.server = NodeId{3}};
  said.gone = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(kind(), go_on);
  EXPECT_TRUE(next_step(reports, said).needs_found);
}

TEST_F(Aborts, during_a_change_of_the_members_cost_no_entry) {
  reports[0].abort.work = reports[1].abort.work = formats::Abort::Work::changing_members;
  reports[2].end.term = Term{3};
  EXPECT_EQ(kind(), stop);
  reports[2].state = ServerReport::State::stopped;
  EXPECT_EQ(kind(), go_on);
  EXPECT_EQ(next_step(reports, said).source.value_or(Source{}).end, reports[2].end);

  // The operator has stopped server 3 as told, and asks there again without the other reports.
  reports[2].abort = reports[0].abort;
  reports[2].abort.count = 1;
  reports[0] = {.server = NodeId{1}};
  reports[1] = {.server = NodeId{2}};
  EXPECT_EQ(kind(), look) << "a start would lead back to the step stop";
}

TEST_F(Reports, a_backup_that_is_not_used_is_explained) {
  const auto reason = [this] { return advise(reports, next_step(reports, said), {.said = said}).reason; };
  said.backup = DataEnd{.cluster = 8, .term = Term{1}, .index = Index{9}, .zxid = 9, .time_ms = 5};
  EXPECT_TRUE(reason().contains("It is not used, because"));
  reports[0].origin = said.backup;
  EXPECT_TRUE(reason().contains("It is not needed, because the data at entry 9"));
  said.backup->cluster = 7;
  EXPECT_TRUE(reason().contains("Keep it: it cannot be told")) << "the data has no lineage";
}

TEST_F(Reports, a_changed_data_directory_is_named_and_its_loss_is_expected) {
  reports[0].end.index = reports[1].end.index = Index{40};
  reports[2].voter_sets[0].members[0].incarnation = reports[2].voter_sets[0].members[1].incarnation = 99;
  const Advice advice = advise(reports, next_step(reports, said), {.said = said});
  EXPECT_TRUE(advice.loss.contains("Expect such writes, because the cluster has run on with another")) << advice.loss;
  EXPECT_TRUE(advice.reason.contains("dataDir")) << advice.reason;
}

TEST_F(Reports, a_fork_shows_while_nobody_serves) {
  reports[0].state = ServerReport::State::stopped;
  reports[0].end = {.cluster = 7, .term = Term{1}, .index = Index{70}, .zxid = 70};
  EXPECT_EQ(kind(), start);
  reports[0].journal.last_zxid = 70;
  EXPECT_EQ(kind(), choose);
}

TEST_F(Reports, a_restore_to_a_point_in_time_is_kept) {
  for (ServerReport& report : reports) {
    report.state = ServerReport::State::stopped;
  }
  reports[1].directory = ServerReport::Directory::restored;
  reports[1].origin = reports[1].end = {.cluster = 7, .index = Index{20}, .zxid = 20};
  EXPECT_EQ(kind(), go_on);
  EXPECT_EQ(next_step(reports, said).source.value_or(Source{}).end, reports[1].end);
  reports[0].state = reports[2].state = ServerReport::State::serving;
  ASSERT_EQ(kind(), choose);
  EXPECT_TRUE(next_step(reports, said).sides.front().is_serving) << "the restore may be a rehearsal (R-470)";
  EXPECT_TRUE(advise(reports, next_step(reports, said), {}).reason.contains("take the first"));
}

TEST_F(Reports, a_longer_log_beside_a_serving_quorum_leaves_no_default) {
  reports[0].state = reports[1].state = ServerReport::State::serving;
  reports[2].end = {.cluster = 8, .term = Term{2}, .index = Index{900}, .zxid = 900};
  const Step step = next_step(reports, said);
  ASSERT_EQ(step.kind, choose);
  EXPECT_TRUE(step.sides.front().is_serving);
  EXPECT_FALSE(advise(reports, step, {}).reason.contains("take the first"));
}

TEST_F(Reports, voters_that_are_not_listed_may_still_serve) {
  reports.resize(1);
  EXPECT_EQ(kind(), list_members);
  said.gone = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(kind(), go_on);
}

TEST_F(Reports, a_longer_log_of_an_earlier_term_is_not_the_best_source) {
  make_empty(0);
  give_directory(1, 3, true);
  reports[1].end = {.cluster = 7, .term = Term{1}, .index = Index{90}, .zxid = 90};
  EXPECT_EQ(next_step(reports, said).target, NodeId{3});
}

TEST_F(Reports, the_operator_can_go_on_from_either_side_of_a_divergence) {
  reports[0].state = reports[1].state = ServerReport::State::serving;
  reports[2].state = ServerReport::State::stopped;
  reports[2].damage = ServerReport::Damage::diverged;
  reports[2].data_path = "/my data; x";
  EXPECT_EQ(kind(), choose);
  said.kept = NodeId{1};
  EXPECT_EQ(kind(), set_aside);
  said.kept = NodeId{3};
  const Advice advice = advise(reports, next_step(reports, said), {});
  EXPECT_TRUE(advice.loss.contains("servers 1, 2")) << advice.loss;
  EXPECT_TRUE(advice.instructions.at(1).command.starts_with("quorate rescue '/my data; x' "));
}

TEST_F(Reports, a_member_of_0_6_0_is_started_unless_it_has_committed_more_than_the_cluster) {
  reports[0].state = reports[1].state = ServerReport::State::serving;
  reports[0].end = reports[1].end = {.cluster = 7, .term = Term{1003}, .index = Index{900}, .zxid = 900};
  reports[2].state = ServerReport::State::stopped;
  EXPECT_EQ(kind(), start);
  reports[2].end.index = Index{950};
  reports[2].end.zxid = reports[2].journal.last_zxid = 950;
  EXPECT_EQ(kind(), choose);
}

TEST_F(Reports, one_archive_on_all_members_starts_anew_only_at_their_addresses) {
  give_directory(0, 2, true);
  give_directory(2, 2, true);
  EXPECT_EQ(host::find_copy_founder(reports), NodeId{1});
  reports[0].address = 201;
  EXPECT_EQ(host::find_copy_founder(reports), NodeId{}) << "the original of server 1 may run elsewhere";
}

TEST_F(Reports, renumbered_servers_start_anew_from_the_longest_log_of_a_quorum) {
  give_directory(0, 2, false);
  give_directory(1, 3, false);
  make_empty(2);
  reports[1].end.index = Index{51};
  EXPECT_EQ(host::find_copy_founder(reports), NodeId{2});
  const std::vector<void (*)(ServerReports&)> doubts{
      [](ServerReports& all) { all[2].state = ServerReport::State::not_seen; },
      [](ServerReports& all) { all[0].is_file_copy = true; }, [](ServerReports& all) { all[0].incarnation = 99; },
      [](ServerReports& all) { all[0].damage = ServerReport::Damage::log; },
      [](ServerReports& all) { all[0].end.cluster = 8; }};
  for (const auto doubt : doubts) {
    ServerReports changed = reports;
    doubt(changed);
    EXPECT_EQ(host::find_copy_founder(changed), NodeId{});
  }
}

TEST_F(Reports, a_report_survives_its_encoding_and_no_part_of_it_decodes) {
  const std::string bytes = formats::encode_report(reports[0]);
  constexpr std::size_t earlier_bytes = 123;  // A report of 0.7.0 ends here.
  EXPECT_EQ(bytes_to_hex(bytes.substr(0, earlier_bytes)),
            "010165000000000000000000052f64617461052f6461746100033c0004010b00000000000000000700000000000000023232000000"
            "0103010b000000000000006500000000000000020c000000000000006600000000000000030d000000000000006700000000000000"
            "0000000000000000000000000000000000");
  EXPECT_EQ(formats::decode_report(Blob::copy(bytes + "a later field")).value(), reports[0]);
  for (std::size_t length = 0; length < bytes.size(); ++length) {
    EXPECT_EQ(formats::decode_report(Blob::copy(bytes.substr(0, length))).has_value(), length == earlier_bytes)
        << length;
  }
  reports[0].heard =
      formats::HeardCommit{.from = NodeId{4}, .end = {.cluster = 7, .term = Term{2}, .index = Index{60}}};
  reports[0].applied = Index{39};
  reports[0].abort = {.entry = Index{40}, .work = formats::Abort::Work::changing_members, .count = 3};
  reports[0].end.ancestry = {{{Term{2}, Index{1}, Index{50}, 3, 5, 1000, Index{2}, 1500, 2000}}, Index{49}, Term{3}};
  reports[0].origin = reports[0].aside = reports[0].end;
  reports[0].rules = {.steps = {{.zxid = 9, .change = "body"}}, .after = 4, .through = 50};
  reports[0].listed_groups = {{NodeId{1}, 1, 5}};
  reports[0].voter_sets[0].groups = {{NodeId{2}, 3, 4}};
  EXPECT_EQ(formats::decode_report(Blob::copy(formats::encode_report(reports[0]))).value(), reports[0]);
}

}  // namespace
}  // namespace quorate::recovery
