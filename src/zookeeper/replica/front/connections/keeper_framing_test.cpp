// ClickHouse's handshake dialects and 64-bit xids (KE-101 to KE-104).

#include <gtest/gtest.h>
#include <set>
#include <string>
#include <vector>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

// Builds a handshake as ClickHouse sends it, with a length that leaves out the `inserted` bytes.
std::string dialect_handshake(std::int32_t version, std::string_view inserted, std::int32_t length = 45) {
  return Body().number(length).number(version).bytes + std::string(inserted) + connect_frame(10000).substr(8);
}
std::string wide_handshake(std::int32_t length = 45) {
  return dialect_handshake(11, std::string(1, '\0'), length);
}
std::string wide_request(std::int64_t xid, wire::Opcode opcode, std::string_view body = "") {
  return framed(Body().wide(xid).number(std::to_underlying(opcode)).bytes + std::string(body));
}

class KeeperFramingTest : public ::testing::Test {
 protected:
  static ServerOptions options() {
    ServerOptions made;
    made.front.keeper_extensions = true;
    return made;
  }
  CloseReason reason_after(std::string_view bytes) {
    Client client(server);
    client.send(bytes);
    server.run(8);
    return client.is_closed() ? server.fates.at(client.connection().slot).reason : CloseReason::none;
  }

  Server server{options()};
};

TEST_F(KeeperFramingTest, replies_and_events_carry_them_however_the_bytes_arrive) {  // KE-101, KE-102
  using wire::Opcode;
  constexpr std::int64_t high = std::int64_t{1} << 40;
  const std::string sent =
      wide_handshake() + wide_request(-4, Opcode::auth, Body().number(0).text("digest").text("a:b").bytes) +
      wide_request(high, Opcode::exists, watch_body("/a", true)) +
      wide_request(2 * high, Opcode::create, create_body("/a", "", 1)) +
      wide_request(0xFFFFFFFF, Opcode::exists, watch_body("/a")) + wide_request(7, Opcode::ping) +
      wide_request(INT64_MIN, Opcode::get_data, watch_body("/a")) + wide_request(INT64_MAX, Opcode::close_session);
  for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, sent.size()}) {
    Client client(server);
    for (std::size_t at = 0; at < sent.size(); at += piece) {
      client.send(sent.substr(at, piece));
      server.turn();
    }
    server.run(8);
    EXPECT_EQ(client.take_payload().value_or("").substr(0, 8), Body().number(11).number(10000).bytes);
    std::vector<std::int64_t> xids;
    while (const auto payload = client.take_payload()) {
      wire::Reader reader(*payload);
      xids.push_back(reader.read_long());
      reader.read_long();
      EXPECT_EQ(reader.read_int(), xids.back() == high ? -101 : 0);
    }
    EXPECT_EQ(xids, (std::vector<std::int64_t>{-4, high, -1, 2 * high, 0xFFFFFFFF, -2, INT64_MIN, INT64_MAX})) << piece;
    EXPECT_TRUE(client.is_closed());
  }
}

TEST_F(KeeperFramingTest, the_handshake_may_state_its_true_length) {  // KE-101
  EXPECT_EQ(reason_after(wide_handshake(46) + wide_request(1, wire::Opcode::close_session)),
            CloseReason::session_closed);
}

TEST_F(KeeperFramingTest, impossible_lengths_close_the_connection) {  // KE-102
  EXPECT_EQ(reason_after(wide_handshake() + request_frame(1, wire::Opcode::ping)), CloseReason::malformed_request);
  EXPECT_EQ(reason_after(wide_handshake() + Body().number(INT32_MIN).bytes), CloseReason::frame_too_large);
  EXPECT_EQ(reason_after(wide_handshake() + Body().number(INT32_MAX).wide(1).number(4).bytes),
            CloseReason::frame_too_large);
}

TEST_F(KeeperFramingTest, trace_contexts_are_dropped_however_the_bytes_arrive) {  // KE-104
  using wire::Opcode;
  const std::string traced = "\1" + std::string("5c0f2a9e-1d3b-4c6f-8a70-92b1e4d5f603\n77\nvendor=a\\nb\n1\n");
  const std::string untraced(1, '\0');
  for (const bool is_wide : {false, true}) {
    const auto request = [is_wide](std::int32_t xid, Opcode opcode, const std::string& body) {
      return is_wide ? wide_request(xid, opcode, body) : request_frame(xid, opcode, body);
    };
    std::string sent = dialect_handshake(12, std::string{static_cast<char>(is_wide), '\0'});
    sent += request(1, Opcode::create, create_body("/a", "\n", 1)) + traced;
    sent += request(-2, Opcode::ping, "") + untraced;
    sent += request(2, Opcode::exists, watch_body("/a")) + traced;
    sent += request(3, Opcode::close_session, "") + untraced;
    for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, sent.size()}) {
      Client client(server);
      for (std::size_t at = 0; at < sent.size(); at += piece) {
        client.send(sent.substr(at, piece));
        server.turn();
      }
      server.run(8);
      EXPECT_EQ(client.take_payload().value_or("").substr(0, 4), Body().number(12).bytes);
      std::set<std::int64_t> xids;
      while (const auto payload = client.take_payload()) {
        wire::Reader reader(*payload);
        xids.insert(is_wide ? reader.read_long() : reader.read_int());
        reader.read_long();
        EXPECT_EQ(reader.read_int(), 0);
      }
      EXPECT_EQ(xids, (std::set<std::int64_t>{-2, 1, 2, 3})) << piece;
    }
  }
}

TEST_F(KeeperFramingTest, a_malformed_or_endless_trace_context_closes_the_connection) {  // KE-104
  const std::string start = dialect_handshake(12, std::string(2, '\0')) + request_frame(-2, wire::Opcode::ping);
  EXPECT_EQ(reason_after(start + "\2"), CloseReason::malformed_request);
  EXPECT_EQ(reason_after(start + "\1" + std::string(1U << 20, 'a')), CloseReason::malformed_request);
}

TEST_F(KeeperFramingTest, compression_is_not_granted) {  // KE-103
  EXPECT_EQ(reason_after(dialect_handshake(11, "\1")), CloseReason::unsupported_dialect);
  EXPECT_EQ(reason_after(dialect_handshake(12, "\1\1")), CloseReason::unsupported_dialect);
  Client client(server);
  client.send(dialect_handshake(10, ""));
  server.run();
  EXPECT_EQ(client.take_payload().value_or("").substr(0, 4), Body().number(0).bytes);
}

}  // namespace
}  // namespace quorate::replica::testing
