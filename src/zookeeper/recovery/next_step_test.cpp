// Tests the diagnosis and the rules for copies in situations that the simulated incidents do not produce (R-430,
//

#include <gtest/gtest.h>

#include "replicated_log/host/common/copy_rules.hpp"
#include "support/base/text.hpp"
#include "zookeeper/recovery/advice.hpp"

namespace quorate::recovery {
namespace {

using enum Step::Kind;

// Three intact members that have waited for long.
class Rows : public ::testing::Test {
 protected:
  Rows() {
    const formats::LoggedVoters voters{.members = {{NodeId{1}, 11, 101}, {NodeId{2}, 12, 102}, {NodeId{3}, 13, 103}}};
    for (const formats::LoggedVoter& voter : voters.members) {
      rows.push_back({.server = voter.id,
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
    rows[to].directory = ServerReport::Directory::copy;
    rows[to].owner = NodeId{of};
    rows[to].incarnation = 10 + of;
    rows[to].is_file_copy = is_file_copy;
  }
  void make_empty(std::size_t at) {
    rows[at] = {.server = rows[at].server,
                .address = rows[at].address,
                .state = ServerReport::State::waiting,
                .idle_timeouts = 60,
                .directory = ServerReport::Directory::empty};
  }
  [[nodiscard]] Step::Kind kind() const { return next_step(rows, said).kind; }

  ServerReports rows;
  Statements said{.mounts_checked = {NodeId{1}, NodeId{2}, NodeId{3}}};
};

// The intact voters elect no leader while they lack a commit of the damaged one. So the doctor must not advise waiting.
TEST_F(Rows, an_intact_quorum_is_not_awaited_if_a_damaged_voter_is_ahead_of_it) {
  rows[0].damage = ServerReport::Damage::log;
  EXPECT_EQ(kind(), read_log);
  rows[0].end = {.cluster = 7, .term = Term{2}, .index = Index{60}, .zxid = 60};
  EXPECT_NE(kind(), read_log);
}

TEST_F(Rows, no_data_is_given_up_while_an_intact_quorum_runs) {
  EXPECT_EQ(kind(), read_log);
  rows[0].unheard = {NodeId{2}};
  EXPECT_EQ(kind(), check_network);
  rows[1].obstacle = "its disk is full";
  EXPECT_EQ(kind(), remove_cause);
  rows[2].idle_timeouts = 2;
  EXPECT_EQ(kind(), Step::Kind::wait);
}

TEST_F(Rows, a_loss_needs_every_server_to_be_seen_or_gone_and_the_mounts_to_be_checked) {
  make_empty(0);
  rows[1] = {.server = NodeId{2}};
  EXPECT_EQ(kind(), look);
  said.gone = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(next_step(rows, said).target, NodeId{3}) << "a server that answers is not gone";
  said.mounts_checked.clear();
  EXPECT_EQ(kind(), check_mounts);
}

TEST_F(Rows, a_copy_beside_a_lost_voter_has_a_way_on) {
  rows[0].is_file_copy = true;
  EXPECT_EQ(kind(), read_log);
  EXPECT_TRUE(next_step(rows, said).copies.empty());
  rows[2] = {.server = NodeId{3}};
  said.mounts_checked.clear();
  const auto expect_trust_first = [this](std::string_view id) {
    const Advice advice = advise(rows, next_step(rows, said), {.said = said});
    EXPECT_EQ(advice.id, id);
    EXPECT_EQ(advice.instructions.front().command, "touch /data/trust-copy");
    EXPECT_TRUE(advice.instructions.front().text.starts_with("Only if the directory of server 1"));
  };
  expect_trust_first("look");
  said.gone = {NodeId{3}};
  expect_trust_first("check_mounts");
  said.mounts_checked = {NodeId{1}, NodeId{2}};
  expect_trust_first("go_on");
  EXPECT_TRUE(advise(rows, next_step(rows, said), {.said = said}).loss.contains("Expect such writes"));
  make_empty(1);
  EXPECT_TRUE(next_step(rows, said).copies.empty()) << "the copy would still have no quorum";
}

// All three directories were moved, and the servers are stopped.
class Copies : public Rows {
 protected:
  Copies() {
    for (ServerReport& row : rows) {
      row.is_file_copy = true;
      row.state = ServerReport::State::stopped;
    }
  }
};

TEST_F(Copies, are_started_if_every_voter_has_its_own_directory) {
  said.mounts_checked.clear();
  said.backup = rows[0].end;
  EXPECT_EQ(kind(), start);
  EXPECT_EQ(next_step(rows, said).servers.size(), 3U);
  rows[0].state = rows[1].state = ServerReport::State::waiting;
  EXPECT_EQ(kind(), start);
  EXPECT_EQ(next_step(rows, said).servers, std::vector<NodeId>{NodeId{3}});
  rows[2].state = ServerReport::State::waiting;
  rows[2].idle_timeouts = 0;
  EXPECT_EQ(kind(), Step::Kind::wait);
}

TEST_F(Copies, are_not_started_while_a_voter_is_gone_or_damaged) {
  said.gone = {NodeId{3}};
  EXPECT_EQ(kind(), go_on);
  said.gone.clear();
  rows[2].damage = ServerReport::Damage::unusable;
  EXPECT_EQ(kind(), go_on);
}

TEST_F(Copies, are_not_started_if_later_writes_exist_elsewhere) {
  const DataEnd later{.cluster = 7, .term = Term{2}, .index = Index{60}, .zxid = 60};
  said.backup = later;
  EXPECT_EQ(kind(), go_on);
  said.backup.reset();
  rows[1].aside = later;
  EXPECT_EQ(kind(), go_on);
}

// Servers 1 and 2 have aborted twice at entry 40, and server 3 waits for them.
class Aborts : public Rows {
 protected:
  Aborts() {
    rows[0].state = rows[1].state = ServerReport::State::stopped;
    rows[0].abort = rows[1].abort = {.entry = Index{40}, .count = 2};
    rows[1].end.index = Index{51};
    rows[1].end.zxid = 51;
    rows[2].applied = Index{39};
  }
};

TEST_F(Aborts, at_one_entry_lead_to_a_rescue_that_ends_before_it) {
  rows[0].state = ServerReport::State::waiting;                      // A supervisor has just started it again.
  rows[0].idle_timeouts = 0;
  const Step step = next_step(rows, said);
  EXPECT_EQ(step.kind, go_on);
  EXPECT_EQ(step.target, NodeId{2});
  const Advice advice = advise(rows, step, {.said = said});
  EXPECT_TRUE(advice.reason.starts_with("Repeated aborts stop servers 1, 2 at entry 40")) << advice.reason;
  EXPECT_TRUE(advice.loss.contains("any write after entry 39 (zxid 0x27)")) << advice.loss;
}

TEST_F(Aborts, cost_no_data_before_every_server_was_seen_and_has_tried_the_entry) {
  said.mounts_checked.clear();
  EXPECT_EQ(kind(), check_mounts);
  rows[2].state = ServerReport::State::stopped;
  EXPECT_EQ(kind(), start);
  EXPECT_EQ(next_step(rows, said).servers, std::vector{NodeId{3}});
  rows[2] = {.server = NodeId{3}};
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
    ServerReports changed = rows;
    change(changed);
    EXPECT_EQ(next_step(changed, said).kind, start);
    EXPECT_FALSE(next_step(changed, said).abort.has_value());
  }
}

TEST_F(Aborts, at_an_entry_that_another_server_has_applied_cost_no_data) {
  rows[2].applied = Index{40};
  EXPECT_EQ(kind(), read_log);
}

TEST_F(Aborts, of_the_last_server_have_a_way_on) {
  rows[1] = {.server = NodeId{2}};
  rows[2] = {.server = NodeId{3}};
  said.gone = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(kind(), go_on);
  EXPECT_TRUE(next_step(rows, said).needs_found);
}

TEST_F(Aborts, during_a_change_of_the_members_cost_no_entry) {
  rows[0].abort.work = rows[1].abort.work = formats::Abort::Work::changing_members;
  rows[2].end.term = Term{3};
  EXPECT_EQ(kind(), stop);
  rows[2].state = ServerReport::State::stopped;
  EXPECT_EQ(kind(), go_on);
  EXPECT_EQ(next_step(rows, said).source.value_or(Source{}).end, rows[2].end);

  // The operator has stopped server 3 as told, and asks there again without the other rows.
  rows[2].abort = rows[0].abort;
  rows[2].abort.count = 1;
  rows[0] = {.server = NodeId{1}};
  rows[1] = {.server = NodeId{2}};
  EXPECT_EQ(kind(), look) << "a start would lead back to the step stop";
}

TEST_F(Rows, a_backup_that_is_not_used_is_explained) {
  const auto reason = [this] { return advise(rows, next_step(rows, said), {.said = said}).reason; };
  said.backup = DataEnd{.cluster = 8, .term = Term{1}, .index = Index{9}, .zxid = 9, .time_ms = 5};
  EXPECT_TRUE(reason().contains("It is not used, because"));
  rows[0].origin = said.backup;
  EXPECT_TRUE(reason().contains("It is not needed, because the data at entry 9"));
  said.backup->cluster = 7;
  EXPECT_TRUE(reason().contains("Keep it: it cannot be told")) << "rows of 0.6.0 have no lineage";
}

TEST_F(Rows, a_changed_data_directory_is_named_and_its_loss_is_expected) {
  rows[0].end.index = rows[1].end.index = Index{40};
  rows[2].voter_sets[0].members[0].incarnation = rows[2].voter_sets[0].members[1].incarnation = 99;
  const Advice advice = advise(rows, next_step(rows, said), {.said = said});
  EXPECT_TRUE(advice.loss.contains("Expect such writes, because the cluster has run on with another")) << advice.loss;
  EXPECT_TRUE(advice.reason.contains("dataDir")) << advice.reason;
}

TEST_F(Rows, a_fork_shows_while_nobody_serves) {
  rows[0].state = ServerReport::State::stopped;
  rows[0].end = {.cluster = 7, .term = Term{1}, .index = Index{70}, .zxid = 70};
  EXPECT_EQ(kind(), start);
  rows[0].journal.last_zxid = 70;
  EXPECT_EQ(kind(), choose);
}

TEST_F(Rows, a_restore_to_a_point_in_time_is_kept) {
  for (ServerReport& row : rows) {
    row.state = ServerReport::State::stopped;
  }
  rows[1].directory = ServerReport::Directory::restored;
  rows[1].origin = rows[1].end = {.cluster = 7, .index = Index{20}, .zxid = 20};
  EXPECT_EQ(kind(), go_on);
  EXPECT_EQ(next_step(rows, said).source.value_or(Source{}).end, rows[1].end);
  rows[0].state = rows[2].state = ServerReport::State::serving;
  ASSERT_EQ(kind(), choose);
  EXPECT_EQ(next_step(rows, said).sides.front().best, NodeId{2});
}

TEST_F(Rows, voters_that_are_not_listed_may_still_serve) {
  rows.resize(1);
  EXPECT_EQ(kind(), list_members);
  said.gone = {NodeId{2}, NodeId{3}};
  EXPECT_EQ(kind(), go_on);
}

TEST_F(Rows, a_longer_log_of_an_earlier_term_is_not_the_best_source) {
  make_empty(0);
  give_directory(1, 3, true);
  rows[1].end = {.cluster = 7, .term = Term{1}, .index = Index{90}, .zxid = 90};
  EXPECT_EQ(next_step(rows, said).target, NodeId{3});
}

TEST_F(Rows, the_operator_can_go_on_from_either_side_of_a_divergence) {
  rows[0].state = rows[1].state = ServerReport::State::serving;
  rows[2].state = ServerReport::State::stopped;
  rows[2].damage = ServerReport::Damage::diverged;
  rows[2].data_path = "/my data; x";
  EXPECT_EQ(kind(), choose);
  said.kept = NodeId{1};
  EXPECT_EQ(kind(), set_aside);
  said.kept = NodeId{3};
  const Advice advice = advise(rows, next_step(rows, said), {});
  EXPECT_TRUE(advice.loss.contains("servers 1, 2")) << advice.loss;
  EXPECT_TRUE(advice.instructions.at(1).command.starts_with("quorate rescue '/my data; x' "));
}

TEST_F(Rows, a_member_of_0_6_0_is_started_unless_it_has_committed_more_than_the_cluster) {
  rows[0].state = rows[1].state = ServerReport::State::serving;
  rows[0].end = rows[1].end = {.cluster = 7, .term = Term{1003}, .index = Index{900}, .zxid = 900};
  rows[2].state = ServerReport::State::stopped;
  EXPECT_EQ(kind(), start);
  rows[2].end.index = Index{950};
  rows[2].end.zxid = rows[2].journal.last_zxid = 950;
  EXPECT_EQ(kind(), choose);
}

TEST_F(Rows, one_archive_on_all_members_starts_anew_only_at_their_addresses) {
  give_directory(0, 2, true);
  give_directory(2, 2, true);
  EXPECT_EQ(host::find_copy_founder(rows), NodeId{1});
  rows[0].address = 201;
  EXPECT_EQ(host::find_copy_founder(rows), NodeId{}) << "the original of server 1 may run elsewhere";
}

TEST_F(Rows, renumbered_servers_start_anew_from_the_longest_log_of_a_quorum) {
  give_directory(0, 2, false);
  give_directory(1, 3, false);
  make_empty(2);
  rows[1].end.index = Index{51};
  EXPECT_EQ(host::find_copy_founder(rows), NodeId{2});
  const std::vector<void (*)(ServerReports&)> doubts{
      [](ServerReports& all) { all[2].state = ServerReport::State::not_seen; },
      [](ServerReports& all) { all[0].is_file_copy = true; }, [](ServerReports& all) { all[0].incarnation = 99; },
      [](ServerReports& all) { all[0].damage = ServerReport::Damage::log; },
      [](ServerReports& all) { all[0].end.cluster = 8; }};
  for (const auto doubt : doubts) {
    ServerReports changed = rows;
    doubt(changed);
    EXPECT_EQ(host::find_copy_founder(changed), NodeId{});
  }
}

TEST_F(Rows, a_row_survives_its_encoding_and_no_part_of_it_decodes) {
  const std::string bytes = formats::encode_row(rows[0]);
  EXPECT_EQ(bytes_to_hex(bytes),
            "010165000000000000000000052f64617461052f6461746100033c0004010b00000000000000000700000000000000023232000000"
            "0103010b000000000000006500000000000000020c000000000000006600000000000000030d000000000000006700000000000000"
            "0000000000000000000000000000000000");
  EXPECT_EQ(formats::decode_row(Blob::copy(bytes + "a later field")).value(), rows[0]);
  for (std::size_t length = 0; length < bytes.size(); ++length) {
    const bool is_of_older_release = length == bytes.size() - 8 || length == bytes.size() - 10;
    EXPECT_EQ(formats::decode_row(Blob::copy(bytes.substr(0, length))).has_value(), is_of_older_release);
  }
  rows[0].applied = Index{39};
  rows[0].abort = {.entry = Index{40}, .work = formats::Abort::Work::changing_members, .count = 3};
  rows[0].end.ancestry = {{{Term{2}, Index{1}, Index{50}, 3, 5, 1000, Index{2}, 1500, 2000}}, Index{49}, Term{3}};
  rows[0].origin = rows[0].aside = rows[0].end;
  rows[0].rules = {.steps = {{.zxid = 9, .change = "body"}}, .after = 4, .through = 50};
  rows[0].listed_groups = {{NodeId{1}, 1, 5}};
  rows[0].voter_sets[0].groups = {{NodeId{2}, 3, 4}};
  EXPECT_EQ(formats::decode_row(Blob::copy(formats::encode_row(rows[0]))).value(), rows[0]);
}

}  // namespace
}  // namespace quorate::recovery
