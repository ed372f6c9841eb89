#include "zookeeper/admin/cluster/reports.hpp"

#include <gtest/gtest.h>

#include "replicated_log/formats/peer/peer_frame.hpp"
#include "zookeeper/admin/cluster/load_history.hpp"
#include "zookeeper/admin/cluster/report_codec.hpp"
#include "zookeeper/admin/cluster/session_view.hpp"
#include "zookeeper/admin/cluster/traffic_view.hpp"

namespace quorate::admin {
namespace {

using namespace std::string_view_literals;

// Every later release has to read these bytes.
TEST(status_codec, keeps_the_bytes_of_version_3) {
  const StatusMessage message{
      .number = 300, .abdication = Abdication{.term = Term{7}, .cause = LeaderCause::shutdown, .successor = NodeId{2}}};
  EXPECT_EQ(encode_status(message), "\xac\x02\x00\x00\x01\x03\x07\x0a\x02\x00\x00\x00"sv);
  // The same from a release that lacks the last fields: priority, is_ready_to_lead and flush_us.
  EXPECT_EQ(encode_status(decode_status("\xac\x02\x00\x00\x01\x03\x07\x0a\x02"sv).value()), encode_status(message));
  EXPECT_EQ(encode_status({.priority = 50, .is_ready_to_lead = true}), "\x00\x00\x00\x00\x32\x01\x00"sv);
  EXPECT_TRUE(decode_status("\x00\x00\x00\x00\x32\x01"sv).value().is_ready_to_lead);
  EXPECT_EQ(encode_status({.flush_us = 100}), "\x00\x00\x00\x00\x00\x00\x01\x64"sv);
  EXPECT_EQ(decode_status("\x00\x00\x00\x00\x32"sv).value().priority, 50U);
  const Inquiry inquiry{.wants_member = true, .load_seconds = 5, .sessions = {SessionId{9}}, .ended = 3};
  const std::string payload = encode_status({.number = 1, .inquiry = inquiry});
  EXPECT_EQ(payload, "\x01\x01\x0e\x01\x05\x01\x09\x00\x03\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"sv);
  // The same from a release that lacks the last three fields.
  const auto released = "\x01\x01\x0b\x01\x05\x01\x09\x00\x03\x00\x00\x00\x00\x00\x00\x00"sv;
  EXPECT_EQ(encode_status(decode_status(released).value()), payload);
}

TEST(status_codec, skips_newer_fields_and_defaults_missing_ones) {
  const Abdication newer =
      decode_status("\x01\x00\x00\x01\x05\x07\x63\x02\x09\x09\x09"sv).value().abdication.value_or(Abdication{});
  EXPECT_EQ(newer.successor, NodeId{2});
  const Abdication older = decode_status("\x01\x00\x00\x01\x01\x07"sv).value().abdication.value_or(Abdication{});
  EXPECT_EQ(older.term, Term{7});
  EXPECT_EQ(older.cause, LeaderCause::unknown);
}

TEST(status_codec, refuses_what_is_cut_short_or_too_long) {
  EXPECT_FALSE(decode_status("\x01\x00\x00\x01\x03\x07"sv));
  EXPECT_FALSE(decode_status("\x01\x02"sv));
  EXPECT_TRUE(decode_status(encode_status({.inquiry = Inquiry{.sessions = std::vector<SessionId>(4096)}})));
  EXPECT_FALSE(decode_status(encode_status({.inquiry = Inquiry{.sessions = std::vector<SessionId>(4097)}})));
}

TEST(status_codec, carries_the_largest_report_in_one_frame) {
  const std::string text(256, 'x');
  const ClientReport client{.session = SessionId{-2}, .address = text, .identities = text, .close_reason = text};
  const EndReport end{.closer_ip = text, .closer_identities = text, .ephemerals = {text, text, text}};
  const std::string payload = encode_status(
      {.report = Report{.clients = std::vector(100, client),
                        .ends = std::vector(100, end),
                        .holds = std::vector(50, HoldReport{.target = text, .ip = text, .identities = text})}});
  EXPECT_LE(payload.size(), formats::status_bytes_max);
  const Report back = decode_status(payload).value().report.value_or(Report{});
  ASSERT_EQ(back.ends.size(), 100U);
  EXPECT_EQ(back.clients.back().session, SessionId{-2});
  EXPECT_EQ(back.ends.back().ephemerals, end.ephemerals);
}

TEST(load_history, has_each_periods_own_rate_and_latency) {
  LoadHistory history;
  LoadHistory::Totals totals;
  totals.reads.record(9000);
  history.record(totals, MonoTime{0}, 100);
  for (int i = 0; i < 50; ++i) {
    totals.reads.record(20);
  }
  totals.flushes.record(7);
  history.record(totals, MonoTime{2'000'000}, 102);
  history.record(totals, MonoTime{3'000'000}, 103);
  const std::vector<LoadPoint> points = history.latest(10);
  ASSERT_EQ(points.size(), 2U);
  EXPECT_EQ(points[0].reads.rate, 25U);
  EXPECT_EQ(points[0].reads.p99_us, 20U);
  EXPECT_EQ(points[1].reads.rate, 0U);
  EXPECT_EQ(history.latest_flushes().value_or(Latencies{}).p50_us, 7U);
}

TEST(load_history, is_bounded_and_stays_ordered_when_the_clock_is_set_back) {
  LoadHistory history;
  const LoadHistory::Totals totals;
  for (std::int64_t second = 0; second < 400; ++second) {
    history.record(totals, MonoTime{second * 1'000'000}, static_cast<std::uint64_t>(second));
  }
  EXPECT_EQ(history.latest(1000).size(), LoadHistory::seconds_max);
  history.record(totals, MonoTime{400'000'000}, 390);
  EXPECT_EQ(history.latest(2).front().second, 389U);
  EXPECT_EQ(history.latest(2).back().second, 390U);
}

TEST(traffic_sum, groups_paths_by_depth_and_keeps_the_busiest) {
  TrafficSum sum;
  sum.add({.path = "/a/b/c", .session = SessionId{1}}, 2, {.reads = 5});
  sum.add({.path = "/a/b", .session = SessionId{2}}, 2, {.writes = 4});
  sum.add({.path = "/z", .session = SessionId{2}}, 2, {.reads = 6});
  sum.add({.path = "/", .session = SessionId{3}}, 2, {.reads = 1});
  const TrafficReport report = sum.busiest(2, TrafficOrder::requests);
  ASSERT_EQ(report.paths.size(), 2U);
  EXPECT_EQ(report.paths[0].path, "/a/b");
  EXPECT_EQ(report.paths[0].counts.requests(), 9U);
  EXPECT_EQ(report.paths[1].path, "/z");
  EXPECT_EQ(report.sessions[0].session, SessionId{2});
  EXPECT_EQ(report.total.requests(), 16U);
}

TEST(traffic_sum, ranks_groups_in_each_order_and_counts_a_client_once_for_each_identity) {
  TrafficSum sum;
  sum.add({.operation = "exists", .ip = "many"}, 0, {.reads = 100});
  sum.add({.operation = "getData", .ip = "large", .identities = "sasl:a\ndigest:b\ndigest:b"}, 0,
          {.reads = 1, .reply_bytes = 1'000'000});
  sum.add({.operation = "createSession", .ip = "short"}, 0, {.new_sessions = 5});
  EXPECT_EQ(sum.busiest(1, TrafficOrder::requests).addresses.at(0).name, "many");
  EXPECT_EQ(sum.busiest(1, TrafficOrder::bytes).addresses.at(0).name, "large");
  EXPECT_EQ(sum.busiest(1, TrafficOrder::sessions).addresses.at(0).name, "short");
  const TrafficReport report = sum.busiest(9, TrafficOrder::cost);
  ASSERT_EQ(report.identities.size(), 3U);
  EXPECT_EQ(report.identities[0].name, "digest:b");
  EXPECT_EQ(report.identities[0].counts.reads, 1U);
  EXPECT_EQ(report.identities[0].operations.at(0).name, "getData");
  EXPECT_EQ(report.identities[2].name, "");
}

TEST(traffic_view, shows_identities_only_to_those_who_may_see_them) {
  TrafficSum sum;
  sum.add({.operation = "getData", .ip = "::1", .identities = "digest:carol"}, 0, {.reads = 7});
  const Survey survey{
      .members = {{.server = NodeId{3}, .report = Report{.traffic = sum.busiest(5, TrafficOrder::cost)}}}};
  const auto json_for = [&survey](bool sees_identities) {
    return traffic_json(survey, 1000, 5, TrafficOrder::cost, {.sees_identities = sees_identities, .sees_path = {}})
        .finish();
  };
  EXPECT_TRUE(json_for(true).contains("\"address\" : \"::1\"")) << json_for(true);
  EXPECT_TRUE(json_for(true).contains("\"identity\" : \"digest:carol\"")) << json_for(true);
  EXPECT_FALSE(json_for(false).contains("carol"));
}

TEST(session_view, ignores_a_connection_that_the_session_has_left) {
  const EndReport end{.session = SessionId{5}, .cause = SessionCause::expired, .owner = NodeId{2}, .heard_ms = 777};
  const ClientReport earlier{.session = SessionId{5}, .server = NodeId{1}, .address = "10.0.0.1:1", .closed_ms = 1};
  const Survey survey{.members = {{.report = {.clients = {earlier}, .ends = {end}}}}};
  const std::string json = ended_sessions_json(survey, 10, {.sees_path = {}}).finish();
  EXPECT_TRUE(json.contains("last connected to server 2")) << json;
  EXPECT_TRUE(json.contains("\"last_heard_ms\" : 777")) << json;
  EXPECT_FALSE(json.contains("10.0.0.1")) << json;
}

}  // namespace
}  // namespace quorate::admin
