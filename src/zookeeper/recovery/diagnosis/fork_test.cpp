// Tests the comparison of histories, and what the doctor says that a step gives up.

#include <gtest/gtest.h>

#include "support/base/text.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"
#include "zookeeper/recovery/rule_commands.hpp"
#include "zookeeper/recovery/rule_log.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::recovery {
namespace {

using host::Kinship;

// A leadership whose command `index` has the time `clock + index`. The clock is also its identity.
formats::Leadership led(std::uint64_t term, std::uint64_t first, std::uint64_t last, std::uint64_t clock) {
  return {Term{term}, Index{first}, Index{last}, clock, 0, 0, Index{first}, clock + first, clock + last};
}

DataEnd log_with(formats::Lineage lineage, std::uint64_t uncommitted = 0) {
  const formats::Leadership last = lineage.back();
  return {.cluster = 7,
          .term = last.term,
          .index = last.last,
          .zxid = raw(last.last),
          .time_ms = last.last_ms,
          .ancestry = {.lineage = std::move(lineage), .committed = Index{raw(last.last) - uncommitted}}};
}

DataEnd backup_at(std::uint64_t term, std::uint64_t index, std::uint64_t clock) {
  formats::Leadership point = led(term, index, index, clock);
  point.noop = 0;
  return log_with({point});
}

formats::RuleStep rule_step(std::uint64_t zxid, tree::AccessRule::Kind kind, std::string_view identity,
                            std::string_view target = {}, bool removes = false) {
  const tree::Identity who = identity.empty() ? tree::Identity{} : tree::parse_identity(identity);
  return {zxid, wire::encode_access_change({{.kind = kind, .identity = who, .target = target}, removes})};
}

TEST(Comparison, a_lagging_log_is_contained_however_many_terms_were_skipped) {
  const DataEnd ahead = log_with({led(1, 1, 50, 1000), led(1005, 51, 90, 2000)});
  EXPECT_EQ(host::compare(ahead, ahead), Kinship::equal);
  EXPECT_EQ(host::compare(ahead, log_with({led(1, 1, 40, 1000)})), Kinship::contains);
  EXPECT_EQ(host::compare(log_with({led(1, 1, 99, 1000)}, 49), ahead), Kinship::is_contained) << "a deposed leader";
}

TEST(Comparison, a_higher_term_and_zxid_do_not_contain_a_fork) {
  const DataEnd reverted = log_with({led(1, 1, 50, 1000), led(2, 51, 900, 3000)});
  for (const DataEnd& first :
       {log_with({led(1, 1, 60, 1000)}), log_with({led(1, 1, 50, 1000), led(2, 51, 60, 2000)})}) {
    EXPECT_EQ(host::compare(reverted, first), Kinship::forked);
    EXPECT_EQ(host::last_shared_zxid(reverted, first), 50U);
    EXPECT_FALSE(covers(reverted, first));
  }
}

TEST(Comparison, logs_need_no_clock_to_show_a_second_use_of_a_term) {
  const DataEnd first = log_with({led(1, 1, 50, 1000), led(2, 51, 90, 3000)});
  DataEnd second = first;
  ++second.ancestry.lineage.back().noop;
  EXPECT_EQ(host::compare(first, second), Kinship::forked);
}

TEST(Comparison, a_backup_is_recognized_by_its_time_if_its_term_was_used_again) {
  const DataEnd log = log_with({led(1, 1, 50, 1000), led(2, 51, 90, 3000), led(3, 91, 95, 9000)});
  EXPECT_EQ(host::compare(log, backup_at(2, 60, 3000)), Kinship::contains);
  EXPECT_EQ(host::compare(log, backup_at(1, 60, 1000)), Kinship::forked);
  EXPECT_EQ(host::compare(log, backup_at(2, 60, 2000)), Kinship::forked);
  EXPECT_EQ(host::compare(log, backup_at(2, 60, 5000)), Kinship::unknown);
}

TEST(Comparison, the_old_time_of_a_no_op_does_not_widen_its_leadership) {
  formats::Leadership second = led(2, 51, 90, 3000);
  second.first_ms = 1050;
  second.command = Index{52};
  const DataEnd log = log_with({led(1, 1, 50, 1000), second});
  EXPECT_EQ(host::compare(log, backup_at(2, 51, 999)), Kinship::contains) << "it ends with the no-op";
  EXPECT_EQ(host::compare(log, backup_at(2, 60, 2000)), Kinship::forked);
}

TEST(Comparison, a_journal_is_recognized_by_its_time) {
  const DataEnd log = log_with({led(1, 1, 50, 1000), led(2, 51, 90, 3000)});
  const DataEnd damaged = log_with({led(1, 1, 30, 1000)});
  EXPECT_EQ(host::compare(log, with_journal(damaged, {31, 60, 3060})), Kinship::contains);
  EXPECT_EQ(host::compare(log, with_journal(damaged, {31, 60, 1060})), Kinship::forked);
}

TEST(Comparison, positions_alone_show_nothing) {
  const DataEnd old{.cluster = 7, .term = Term{1}, .index = Index{40}, .zxid = 40};
  EXPECT_EQ(host::compare(log_with({led(1, 1, 50, 1000)}), old), Kinship::unknown);
  EXPECT_EQ(host::compare(old, old), Kinship::unknown);
  EXPECT_TRUE(covers(old, old));
}

TEST(Comparison, an_ancestry_is_stored_for_its_owner_alone) {
  const formats::Ancestry ancestry{
      {{Term{2}, Index{1}, Index{50}, 3, 5, 1000, Index{2}, 1500, 2000}}, Index{49}, Term{3}};
  const std::string bytes = formats::encode_ancestry(ancestry, 9);
  EXPECT_EQ(bytes_to_hex(bytes.substr(0, bytes.size() - 8)),
            "0102013203000000000000000500000000000000e80702dc0bd00f3103");
  EXPECT_EQ(formats::decode_ancestry(bytes, 9), ancestry);
  EXPECT_EQ(formats::decode_ancestry(bytes, 8), formats::Ancestry{});
  EXPECT_EQ(formats::decode_ancestry(bytes.substr(0, 20), 9), formats::Ancestry{});
}

// Servers 1 and 2 were reverted to entry 50 and serve. Server 3 is stopped, and has revoked a login in entry 55.
class Fork : public ::testing::Test {
 protected:
  using enum tree::AccessRule::Kind;

  Fork() {
    const formats::LoggedVoters voters{.members = {{NodeId{1}, 11, 101}, {NodeId{2}, 12, 102}, {NodeId{3}, 13, 103}}};
    for (const formats::LoggedVoter& voter : voters.members) {
      reports.push_back({.server = voter.id,
                         .data_path = "/data",
                         .log_path = "/data",
                         .state = ServerReport::State::serving,
                         .directory = ServerReport::Directory::own,
                         .owner = voter.id,
                         .incarnation = voter.incarnation,
                         .end = log_with({led(1, 1, 50, 1000), led(2, 51, 90, 3000)}),
                         .voter_sets = {voters}});
    }
    reports[2].state = ServerReport::State::stopped;
    reports[2].end = log_with({led(1, 1, 60, 1000)});
    reports[2].rules = {.steps = {rule_step(20, writes, "sasl:bob", "/pay"), rule_step(55, revoked, "digest:alice")},
                        .through = 60};
  }

  [[nodiscard]] Advice ask() const { return advise(reports, next_step(reports, said), {.said = said}); }

  ServerReports reports;
  Statements said{.mounts_checked = {NodeId{1}, NodeId{2}, NodeId{3}}};
};

TEST_F(Fork, the_choice_and_the_step_after_it_list_the_lost_rules) {
  EXPECT_EQ(ask().id, "choose");
  EXPECT_TRUE(ask().loss.contains("quorate access revoke digest:alice")) << ask().loss;
  said.kept = NodeId{1};
  EXPECT_EQ(ask().id, "set_aside");
  EXPECT_TRUE(ask().loss.starts_with("The writes after zxid 0x32 that are only in the data of server 3")) << ask().loss;
  EXPECT_TRUE(ask().loss.ends_with("quorate access revoke digest:alice")) << ask().loss;
  EXPECT_FALSE(ask().loss.contains("bob") || ask().loss.contains("Not all")) << ask().loss;
  reports[2].rules->after = 52;
  EXPECT_TRUE(ask().loss.contains("Not all of their changes of access rules are known")) << ask().loss;
}

TEST_F(Fork, rules_that_the_doctor_cannot_read_are_fetched_first) {
  said.kept = NodeId{3};
  EXPECT_EQ(ask().id, "go_on");
  EXPECT_TRUE(ask().instructions.front().command.ends_with("--json > server-1.json"));
  EXPECT_EQ(ask().instructions.at(2).command, "quorate rescue /data /data --set-aside --yes");
}

TEST_F(Fork, rules_are_fetched_from_a_log_and_not_from_data_that_was_restored_from_it) {
  said.kept = NodeId{3};
  const Step step = next_step(reports, said);
  reports[0].origin = reports[0].end;
  EXPECT_TRUE(advise(reports, step, {.said = said}).instructions.front().command.ends_with("--json > server-2.json"));
}

TEST_F(Fork, a_side_with_a_quorum_is_started_and_keeps_its_sessions) {
  reports[0].state = reports[1].state = ServerReport::State::stopped;
  said.kept = NodeId{1};
  EXPECT_EQ(ask().id, "start");
  EXPECT_EQ(next_step(reports, said).servers, (std::vector{NodeId{1}, NodeId{2}}));
}

TEST_F(Fork, data_of_another_history_is_no_source) {
  reports[2].aside = reports[0].end;
  reports[2].state = ServerReport::State::waiting;
  reports[2].idle_timeouts = 60;
  reports[0] = {.server = NodeId{1}};
  reports[1] = {.server = NodeId{2}};
  said.gone = {NodeId{1}, NodeId{2}};
  said.backup = backup_at(2, 55, 3000);
  EXPECT_EQ(next_step(reports, said).source.value_or(Source{}).end, reports[2].end);
  EXPECT_TRUE(ask().reason.contains("Keep it: it has another history")) << ask().reason;
}

TEST_F(Fork, a_server_that_stopped_as_diverged_with_the_same_log_is_no_side) {
  reports[2].end = reports[0].end;
  reports[2].damage = ServerReport::Damage::diverged;
  EXPECT_EQ(ask().id, "set_aside");
  EXPECT_EQ(ask().loss, "");
}

TEST_F(Fork, no_grant_is_repeated_on_a_guess) {
  reports[2].end.cluster = 8;
  said.kept = NodeId{1};
  EXPECT_TRUE(ask().loss.contains("revoke digest:alice") && !ask().loss.contains("bob")) << ask().loss;
}

TEST_F(Fork, each_kind_of_change_has_its_command) {
  const std::vector<std::pair<formats::RuleStep, std::string>> cases{
      {rule_step(1, revoked, "x509:CN=a b", "", true), "reinstate 'x509:CN=a b'"},
      {rule_step(1, revoked, "x509:CN=a", "ab12"), "revoke --certificate FILE"},
      {rule_step(1, operates, "digest:a"), "operator digest:a:HASH"},
      {rule_step(1, operates, "sasl:a", "", true), "operator sasl:a --remove"},
      {rule_step(1, closed, "", "/$(x)"), "close '/$(x)'"},
      {rule_step(1, closed, "", "/a", true), "open /a"},
      {rule_step(1, reads, "anyone", "/a"), "grant anyone read /a"},
      {rule_step(1, writes, "sasl:a", "/a", true), "remove sasl:a /a"}};
  for (const auto& [step, arguments] : cases) {
    EXPECT_TRUE(list_commands({step}).ends_with(" quorate access " + arguments)) << list_commands({step});
  }
}

TEST_F(Fork, changes_that_cancel_out_are_not_repeated) {
  const RuleSteps steps{rule_step(1, operates, "sasl:a"),
                        rule_step(2, operates, "sasl:a", "", true),
                        rule_step(3, writes, "sasl:a", "/a", true),
                        rule_step(3, reads, "sasl:a", "/a"),
                        {.zxid = 4, .change = "malformed"}};
  EXPECT_EQ(net_steps_after(steps, 0), RuleSteps{steps[3]});
  EXPECT_EQ(net_steps_after(steps, 1), (RuleSteps{steps[1], steps[3]}));
}

TEST_F(Fork, a_report_has_room_for_its_newest_rules_and_says_which_are_missing) {
  formats::RuleLog& rules = reports[2].rules.emplace();
  for (rules.through = 1; rules.through < 5000; ++rules.through) {
    rules.steps.push_back(rule_step(rules.through, revoked, "sasl:somebody"));
  }
  fit_into_report(rules);
  EXPECT_EQ(rules.steps.front().zxid, rules.after + 1);
  EXPECT_EQ(formats::decode_report(Blob::adopt(formats::encode_report(reports[2]))).value(), reports[2]);
}

}  // namespace
}  // namespace quorate::recovery
