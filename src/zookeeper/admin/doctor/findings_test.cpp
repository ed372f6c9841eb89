#include "zookeeper/admin/doctor/findings.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/quorum_groups.hpp"
#include "zookeeper/admin/doctor/checks.hpp"

namespace quorate::admin {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// Returns a survey of healthy voters, each on its own host. Server 1 leads.
Survey sound_survey(std::uint64_t voters) {
  Survey survey{.self = NodeId{1}, .time_ms = 1'000'000};
  for (std::uint64_t id = 1; id <= voters; ++id) {
    survey.members.push_back(
        {.server = NodeId{id},
         .report = {.member = MemberReport{.term = Term{1}, .leader = NodeId{1}, .is_serving = true},
                    .time_ms = survey.time_ms,
                    .checkup = Checkup{.machine = MachineReport{.kernel = std::to_string(id)}}},
         .asked_ms = survey.time_ms,
         .answered_ms = survey.time_ms});
  }
  return survey;
}

std::vector<std::string> summaries_of(const Survey& survey) {
  std::vector<std::string> summaries;
  for (const Diagnosis& finding : diagnose(survey, {})) {
    summaries.push_back(std::string(finding.id.text()) + " " + "!?."[std::to_underlying(finding.severity)]);
  }
  return summaries;
}

TEST(doctor, a_slow_answer_is_no_clock_difference) {
  Survey survey = sound_survey(3);
  EXPECT_THAT(summaries_of(survey), IsEmpty());
  survey.members[2].report.time_ms += 5000;
  EXPECT_THAT(summaries_of(survey), ElementsAre("clock_difference ?"));
  survey.members[2].answered_ms += 4500;
  EXPECT_THAT(summaries_of(survey), IsEmpty());
}

TEST(doctor, clients_that_are_ahead_a_lack_of_inodes_and_a_pin_are_reported) {
  Survey survey = sound_survey(3);
  const auto with = [&survey](std::size_t at, const Checkup& checkup) {
    Survey changed = survey;
    changed.members[at].report.checkup = checkup;
    return summaries_of(changed);
  };
  const auto inodes = [](std::uint64_t left, std::uint64_t total) {
    return Checkup{.machine = MachineReport{.disks = {{.free_inodes = left, .total_inodes = total}}}};
  };
  EXPECT_THAT(with(1, inodes(0, 5000)), ElementsAre("low_disk !"));
  EXPECT_THAT(with(1, inodes(0, 0)), IsEmpty());
  EXPECT_THAT(with(0, {.machine = MachineReport{}, .level_obstacle = "a pin"}), ElementsAre("version_difference ."));
  const Checkup ahead{.machine = MachineReport{}, .ahead_zxid = Zxid{300}, .ahead_ms = survey.time_ms};
  EXPECT_THAT(with(1, ahead), ElementsAre("clients_ahead ?"));
  MemberAnswer& late = survey.members[1];
  late.report.time_ms = late.asked_ms = late.answered_ms = survey.time_ms + 86'400'000;
  EXPECT_THAT(with(1, ahead), IsEmpty());
}

TEST(doctor, missing_creation_times_are_a_warning_only_in_a_cluster) {
  const Checkup checkup{.machine = MachineReport{.lacks_creation_times = true}};
  Survey cluster = sound_survey(3);
  cluster.members[1].report.checkup = checkup;
  EXPECT_THAT(summaries_of(cluster), ElementsAre("no_creation_times ?"));
  Survey alone = sound_survey(1);
  alone.members[0].report.checkup = checkup;
  EXPECT_THAT(summaries_of(alone), ElementsAre("no_creation_times ."));
}

TEST(doctor, two_days_without_a_backup_are_a_warning_if_every_member_says_so) {
  constexpr std::uint64_t day_ms = 86'400'000;
  constexpr std::uint64_t now_ms = 100 * day_ms;
  const auto summaries = [](std::uint64_t uptime_ms, const std::vector<std::uint64_t>& backups_ms) {
    Survey survey = sound_survey(backups_ms.size());
    for (std::size_t at = 0; at < backups_ms.size(); ++at) {
      MemberAnswer& answer = survey.members[at];
      answer.report.time_ms = answer.asked_ms = answer.answered_ms = now_ms;
      answer.report.member =
          MemberReport{.term = Term{1}, .leader = NodeId{1}, .is_serving = true, .uptime_ms = uptime_ms};
      answer.report.checkup = Checkup{.machine = MachineReport{.backup_ms = backups_ms[at]}};
    }
    return summaries_of(survey);
  };
  EXPECT_THAT(summaries(2 * day_ms, {0U, 0U, 0U}), IsEmpty());
  EXPECT_THAT(summaries(3 * day_ms, {0U, 0U, 0U}), ElementsAre("old_backup ."));
  EXPECT_THAT(summaries(9 * day_ms, {0U, now_ms - day_ms, now_ms - (8 * day_ms)}), IsEmpty());
  EXPECT_THAT(summaries(1000, {0U, now_ms - (3 * day_ms), 0U}), ElementsAre("old_backup ."));
}

TEST(doctor, the_severity_follows_what_is_left_of_the_quorum) {
  Survey survey = sound_survey(5);
  survey.members[1].report.checkup = survey.members[0].report.checkup;
  survey.members[4] = {.server = NodeId{5}, .reach = MemberAnswer::Reach::down};
  EXPECT_THAT(summaries_of(survey), ElementsAre("member_unhealthy ?", "shared_host ."));
  survey.members[2].report.checkup = survey.members[0].report.checkup;
  survey.members[3] = {.server = NodeId{4}, .reach = MemberAnswer::Reach::down};
  EXPECT_THAT(summaries_of(survey), ElementsAre("member_unhealthy !", "shared_host ?"));
}

TEST(doctor, a_gap_is_a_warning_only_if_no_member_has_its_changes) {
  Survey survey = sound_survey(3);
  const auto set_journal = [&survey](std::size_t member, std::int64_t oldest, std::int64_t first, std::int64_t last) {
    survey.members[member].report.member->history =
        HistoryReport{.is_enabled = true, .oldest = Zxid{oldest}, .gap_count = 1, .gaps = {{Zxid{first}, Zxid{last}}}};
  };
  set_journal(0, 1, 10, 20);
  EXPECT_THAT(summaries_of(survey), ElementsAre("history_gap ?"));
  set_journal(1, 1, 15, 30);
  EXPECT_THAT(summaries_of(survey), ElementsAre("history_gap ?", "history_gap ?"));
  set_journal(2, 15, 40, 50);
  EXPECT_THAT(summaries_of(survey), ElementsAre("history_gap .", "history_gap .", "history_gap ."));
}

TEST(doctor, a_full_journal_that_reaches_back_less_than_an_hour_is_a_warning) {
  Survey survey = sound_survey(3);
  survey.members[0].report.member->history = HistoryReport{.is_enabled = true, .short_reach_ms = 600'000};
  EXPECT_THAT(summaries_of(survey), ElementsAre("short_history ?"));
  survey.members[0].report.member->history->short_reach_ms = 10'000'000;
  EXPECT_THAT(summaries_of(survey), ElementsAre("short_history ."));
}

TEST(doctor, an_observer_may_keep_the_history_alone) {
  Survey survey = sound_survey(4);
  const auto configure = [&survey](std::size_t member, const char* enabled, const char* age, const char* exclude) {
    survey.members[member].report.checkup->settings = {
        {"history.enabled", enabled}, {"history.maxAge", age}, {"history.exclude", exclude}};
  };
  for (std::size_t voter = 0; voter < 3; ++voter) {
    configure(voter, "false", "24h", "");
  }
  survey.members[3].is_voter = false;
  configure(3, "true", "30d", "/vault");
  EXPECT_THAT(summaries_of(survey), IsEmpty());
  configure(0, "true", "24h", "");
  EXPECT_THAT(summaries_of(survey), ElementsAre("setting_difference ?", "setting_difference ?"));
}

TEST(doctor, a_setting_that_only_a_newer_release_has_does_not_differ) {
  Survey survey = sound_survey(2);
  Checkup checkup{.machine = MachineReport{}, .settings = {{"new", "1"}}};
  survey.members[0].report.checkup = checkup;
  EXPECT_THAT(summaries_of(survey), IsEmpty());
  checkup.settings = {{"new", ""}};
  survey.members[1].report.checkup = checkup;
  EXPECT_THAT(summaries_of(survey), ElementsAre("setting_difference ?"));
}

TEST(doctor, says_which_losses_the_quorums_survive) {
  Survey survey = sound_survey(6);
  const auto with = [&survey](std::string_view lines) {
    survey.groups = formats::GroupLines::in(lines).resolve(survey.quorums().voters).value();
    return describe_tolerance(survey.quorums());
  };
  EXPECT_THAT(with(""), testing::EndsWith("any 2 of its 6 voters."));
  EXPECT_THAT(with("group.1=1:2:3:4:5:6,weight.2=10"), testing::EndsWith("any one voter except server 2."));
  EXPECT_THAT(summaries_of(survey), ElementsAre("indispensable_server ?"));
  EXPECT_THAT(with("group.1=1:2,group.2=3:4,group.3=5:6"),
              testing::HasSubstr("any 1 of its 6 voters, or all of group 1"));
  EXPECT_THAT(summaries_of(survey), IsEmpty());
  EXPECT_THAT(with("group.1=1:2:3,group.2=4:5:6"), testing::EndsWith("any 1 of its 6 voters."));
  survey.members[5] = {.server = NodeId{6}, .reach = MemberAnswer::Reach::down};
  EXPECT_THAT(summaries_of(survey), ElementsAre("member_unhealthy !", "indispensable_group ?"));
}

}  // namespace
}  // namespace quorate::admin
