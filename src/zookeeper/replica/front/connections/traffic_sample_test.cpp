#include "zookeeper/replica/front/connections/traffic_sample.hpp"

#include <array>
#include <gtest/gtest.h>
#include <map>

#include "replicated_log/formats/packing.hpp"
#include "zookeeper/replica/front/connections/connection.hpp"
#include "zookeeper/replica/front/connections/session_clients.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {
namespace {

std::string frame_with_text(wire::Opcode opcode, std::string_view text) {
  std::string frame(12, '\0');
  formats::put_big(formats::put_big(frame.data() + 4, std::to_underlying(opcode)),
                   static_cast<std::int32_t>(text.size()));
  return frame.append(text);
}

void offer(TrafficSample& sample, const std::string& frame, std::int64_t at_us) {
  Connection connection;
  connection.receiving.consumed = 1;  // The handshake has been consumed.
  if (sample.is_request_due(frame.size())) {
    sample.take_request(connection, frame, 20, MonoTime{at_us});
  }
}

std::string reply_frame(std::int32_t xid, std::size_t bytes) {
  std::string frame(bytes, '\0');
  formats::put_big(frame.data() + 4, xid);
  return frame;
}

TEST(traffic_sample, a_flood_of_small_requests_hides_no_large_reply_and_no_handshake) {  // S-227
  const std::string small = frame_with_text(wire::Opcode::exists, "/small");
  const std::string reply = reply_frame(0, 950'000);
  TrafficSample sample;
  Connection puller;
  wire::Writer(puller.input.bytes()).write_buffer(frame_with_text(wire::Opcode::get_data, "/large"));
  for (std::int64_t request = 1; request <= 500'000; ++request) {
    const MonoTime now{request * 10};
    offer(sample, small, raw(now));
    if (request % 10'000 == 0) {
      sample.take_reply(puller, reply, now);
      sample.count_handshake(puller, true, now);
    }
    if (request % 100'000 == 0) {
      sample.tick(now);
    }
  }
  std::map<std::string, std::uint64_t> reply_bytes;
  std::uint64_t sessions = 0;
  for (std::size_t i = 0; i < sample.samples().size(); ++i) {
    const TrafficEvent& event = sample.samples()[i];
    reply_bytes[event.path] += std::uint64_t{event.weight} * event.reply_bytes;
    sessions += event.kind == TrafficEvent::Kind::new_session ? event.weight : 0;
  }
  EXPECT_EQ(reply_bytes["/large"], 50U * 950'000);
  EXPECT_NEAR(static_cast<double>(reply_bytes["/small"]), 500'000 * 20, 500'000);
  EXPECT_EQ(sessions, 50U);
}

TEST(traffic_sample, a_write_gets_its_reply_later_and_a_handshake_its_login) {
  TrafficSample sample;
  Connection connection;
  sample.count_handshake(connection, true, MonoTime{});
  connection.auth.credentials.add("digest", "alice:hash");
  sample.note_login(connection);
  connection.receiving.consumed = 1;
  connection.writes.unanswered.push_back({});
  ASSERT_TRUE(sample.is_request_due(14));
  sample.take_request(connection, frame_with_text(wire::Opcode::set_data, "/a"), 999, MonoTime{});
  sample.take_reply(connection, reply_frame(-2, 20), MonoTime{});
  ASSERT_TRUE(TrafficSample::wants_reply(connection, 88));
  sample.take_reply(connection, reply_frame(0, 88), MonoTime{});
  EXPECT_FALSE(TrafficSample::wants_reply(connection, 88));
  EXPECT_EQ(sample.samples()[0].client.identities, "digest:alice");
  EXPECT_EQ(sample.samples()[1].reply_bytes, 88U);
}

TEST(traffic_sample, takes_every_request_at_a_low_rate_but_never_credentials) {
  TrafficSample sample;
  offer(sample, frame_with_text(wire::Opcode::set_data, "/" + std::string(1000, 'a')), 0);
  offer(sample, frame_with_text(wire::Opcode::sasl, "/secret"), 0);
  offer(sample, frame_with_text(wire::Opcode::auth, "/secret"), 0);
  offer(sample, "abc", 0);
  ASSERT_EQ(sample.samples().size(), 1U);
  EXPECT_EQ(sample.samples()[0].kind, TrafficEvent::Kind::write);
  EXPECT_EQ(sample.samples()[0].weight, 1U);
  EXPECT_EQ(sample.samples()[0].path.size(), TrafficSample::path_bytes_max);
  sample.tick(after_ms(MonoTime{}, TrafficSample::window_ms + 1));
  EXPECT_TRUE(sample.samples().empty());
}

TEST(traffic_sample, takes_keepers_requests) {
  TrafficSample sample;
  offer(sample, frame_with_text(wire::Opcode::filtered_list, "/a"), 0);
  ASSERT_EQ(sample.samples().size(), 1U);
  EXPECT_EQ(sample.samples()[0].path, "/a");
}

TEST(traffic_sample, shows_no_path_for_the_question_about_extensions) {
  TrafficSample sample;
  offer(sample, frame_with_text(wire::Opcode::get_data, wire::extensions_path), 0);
  ASSERT_EQ(sample.samples().size(), 1U);
  EXPECT_EQ(sample.samples()[0].path, "");
}

TEST(traffic_sample, estimates_a_repeating_sequence_from_few_samples) {
  const std::array frames{frame_with_text(wire::Opcode::get_data, "/hot"),
                          frame_with_text(wire::Opcode::exists, "/cold")};
  TrafficSample sample;
  constexpr std::int64_t a_second = 50'000;
  for (std::int64_t request = 1; request <= 8 * a_second; ++request) {
    const std::int64_t at_us = request * 1'000'000 / a_second;
    offer(sample, frames.at(request % 4 == 0 ? 1 : 0), at_us);
    if (request % a_second == 0) {
      sample.tick(MonoTime{at_us});
    }
  }
  std::map<std::string, double> sums;
  for (std::size_t i = 0; i < sample.samples().size(); ++i) {
    sums[sample.samples()[i].path] += sample.samples()[i].weight;
  }
  EXPECT_LT(sample.samples().size(), 12 * TrafficSample::samples_a_second);
  EXPECT_NEAR(sums["/hot"], 300'000, 25'000);
  EXPECT_NEAR(sums["/cold"], 100'000, 25'000);
}

TEST(disconnects, keep_the_latest_of_each_session_within_a_bound) {
  Disconnects disconnects;
  Connection connection;
  connection.phase = Phase::serving;
  for (std::int64_t i = 0; i <= static_cast<std::int64_t>(Disconnects::records_max); ++i) {
    connection.session.id = SessionId{i == 0 ? 1 : 2};
    disconnects.record(connection, CloseReason::none, MonoTime{i});
  }
  connection.session.id = SessionId{3};
  disconnects.record(connection, CloseReason::session_closed, MonoTime{});
  std::vector<SessionClient> found;
  disconnects.find(std::array{SessionId{1}, SessionId{2}, SessionId{3}}, found);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].closed, MonoTime{Disconnects::records_max});
}

}  // namespace
}  // namespace quorate::replica
