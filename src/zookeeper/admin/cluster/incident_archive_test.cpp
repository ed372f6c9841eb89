#include "zookeeper/admin/cluster/incident_archive.hpp"

#include <gtest/gtest.h>

#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/cluster_view.hpp"
#include "zookeeper/admin/cluster/outage_history.hpp"
#include "zookeeper/admin/cluster/outage_view.hpp"

namespace quorate::admin {
namespace {

// The server has served since 2 s under server 1, and was last running at `time_ms`.
IncidentRecord record_until(std::uint64_t server, std::uint64_t time_ms) {
  return {.cluster_high = 7,
          .cluster_low = 8,
          .server = NodeId{server},
          .term = Term{1},
          .time_ms = time_ms,
          .changes = {{.term = Term{1}, .leader = NodeId{1}, .cause = LeaderCause::startup, .time_ms = 2000}},
          .outages = {{.server = NodeId{server}, .began_ms = 1000, .ended_ms = 2000}},
          .ends = {{.session = SessionId{5}, .cause = SessionCause::expired, .zxid = Zxid{9}, .heard_ms = 3000}},
          .clients = {{.session = SessionId{5}, .address = "10.0.0.1:7"}}};
}

// The answer at 100 s of a server that started again at 49 s, and elected server 2 at 50 s.
MemberAnswer after_restart(const IncidentRecord& record, const IncidentArchive::LogEnd& log = {}) {
  IncidentArchive archive;
  archive.adopt(record, log);
  const LeaderChange election{.term = Term{3}, .leader = NodeId{2}, .cause = LeaderCause::startup, .time_ms = 50'000};
  Report report{.member = MemberReport{.changes = {election}},
                .ends = {{.session = SessionId{5}, .cause = SessionCause::expired, .zxid = Zxid{9}}},
                .time_ms = 100'000,
                .outages = {{.server = record.server, .began_ms = 49'000, .ended_ms = 50'000}}};
  archive.complete(report, {.ended = 10}, [](SessionId) { return false; });
  return {.server = record.server, .report = report};
}

Survey survey_without_first(const MemberAnswer& second, const MemberAnswer& third) {
  return {.time_ms = 100'000, .members = {{.server = NodeId{1}, .reach = MemberAnswer::Reach::down}, second, third}};
}

TEST(incident_record, reads_the_sample_of_version_1) {
  const auto record = decode_incidents(
      hex_to_bytes(
          "51554f524154494e01000000439ae947664b7c75102700000000000050295676ace5e77807080201904e01090101000001d00f000000"
          "01070200e807d00f00010e05010009000000b817000000000001170500000a31302e302e302e313a37000000000000000000")
          .value_or(""));
  ASSERT_TRUE(record);
  EXPECT_EQ(encode_incidents(*record), encode_incidents(record_until(2, 10'000)));
}

TEST(incident_record, notices_all_damage_and_survives_a_torn_stamp) {
  std::string file = encode_incidents(record_until(2, 10'000));
  const std::string stamp = encode_incident_stamp(file.substr(0, incident_stamp_offset), 20'000);
  file.replace(incident_stamp_offset, stamp.size(), stamp);
  EXPECT_EQ(decode_incidents(file).value_or(IncidentRecord{}).time_ms, 20'000U);
  for (std::size_t at = 0; at < file.size(); ++at) {
    EXPECT_FALSE(decode_incidents(file.substr(0, at)));
    std::string damaged = file;
    damaged[at] = damaged[at] == 'x' ? 'y' : 'x';
    const bool is_stamp = at >= incident_stamp_offset && at < incident_stamp_offset + stamp.size();
    EXPECT_EQ(decode_incidents(damaged).value_or(IncidentRecord{}).time_ms, is_stamp ? 10'000U : 0U) << at;
  }
}

TEST(incident_archive, an_outage_goes_on_while_its_witness_is_down) {
  IncidentRecord witness = record_until(3, 30'000);
  witness.outages.push_back({.server = NodeId{3}, .cause = OutageCause::no_leader, .began_ms = 10'000});
  witness.interrupted.push_back({.previous_term = Term{1}, .cause = LeaderCause::process_ended, .time_ms = 11'000});
  const Survey survey = survey_without_first(after_restart(record_until(2, 5000)), after_restart(witness));
  const auto outages = cluster_outages(survey);
  ASSERT_EQ(outages.size(), 1U);
  EXPECT_EQ(outages[0].began_ms, 10'000U);
  EXPECT_EQ(outages[0].length_ms, 40'000U);
  EXPECT_TRUE(leader_changes_json(survey, 1).finish().contains("The process of server 1 ended"));
}

TEST(incident_archive, a_missing_or_stale_record_proves_no_outage) {
  const auto outages_with = [](const MemberAnswer& third) {
    return cluster_outages(survey_without_first(after_restart(record_until(2, 5000)), third)).size();
  };
  EXPECT_EQ(outages_with(after_restart(record_until(3, 5000))), 1U);
  EXPECT_EQ(outages_with(after_restart({.server = NodeId{3}})), 0U);
  EXPECT_EQ(outages_with(after_restart(record_until(3, 5000), {.term = Term{2}, .time_ms = 40'000})), 0U);
  EXPECT_EQ(outages_with({.server = NodeId{3}, .report = {.time_ms = 100'000, .outages = record_until(3, 0).outages}}),
            0U);
}

TEST(incident_archive, a_crash_loop_is_one_outage) {
  IncidentRecord record = record_until(2, 5000);
  for (std::uint64_t time_ms = 6000; time_ms < 7000; ++time_ms) {
    IncidentArchive archive;
    archive.adopt(record, {});
    record = {.server = NodeId{2}, .time_ms = time_ms, .outages = {{.server = NodeId{2}, .began_ms = time_ms}}};
    archive.complete(record);
  }
  ASSERT_EQ(record.outages.size(), 2U);
  EXPECT_EQ(record.outages[1].down_since_ms, 5000U);
}

TEST(incident_archive, the_saved_end_of_a_session_replaces_the_replayed_one) {
  const Report report = after_restart(record_until(2, 5000)).report;
  ASSERT_EQ(report.ends.size(), 1U);
  EXPECT_EQ(report.ends[0].heard_ms, 3000U);
  EXPECT_EQ(report.clients.size(), 1U);
}

TEST(incident_archive, the_largest_record_can_be_read_back) {
  IncidentRecord earlier = record_until(2, 5000);
  const std::string text(256, 'x');
  for (std::int64_t i = 10; i < 5000; ++i) {
    EndReport end{.session = SessionId{i}, .zxid = Zxid{i}, .closer_identities = text};
    if (i % 2 == 0) {
      end.cause = SessionCause::by_operator;
      end.ephemerals = {text, text, text};
      earlier.clients.push_back({.session = end.session, .identities = text, .close_reason = text});
    }
    earlier.ends.push_back(end);
    earlier.changes.emplace_back();
    earlier.interrupted.emplace_back();
    earlier.outages.push_back({.server = NodeId{3}, .cause = OutageCause::unreachable});
  }
  IncidentArchive archive;
  archive.adopt(earlier, {});
  IncidentRecord record;
  archive.complete(record);
  EXPECT_EQ(record.ends.size(), 2 * IncidentArchive::ends_max);
  EXPECT_EQ(record.outages.size(), 1 + OutageHistory::outages_max);
  const std::string file = encode_incidents(record);
  EXPECT_LT(file.size(), incident_bytes_max);
  EXPECT_TRUE(decode_incidents(file));
}

}  // namespace
}  // namespace quorate::admin
