#include "zookeeper/replica/front/requests/request_reader.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(RequestReaderTest, only_a_whole_request_keeps_the_session_alive) {  // Protocol 8.2
  FrontParts parts;
  Connection& connection = parts.client();
  const std::string ping = request_frame(wire::ping_xid, wire::Opcode::ping);
  parts.reader.receive(connection, ping.substr(0, 5));
  EXPECT_FALSE(connection.queued.is_touched);
  parts.reader.receive(connection, ping.substr(5));
  EXPECT_TRUE(connection.queued.is_touched);
}

TEST(RequestReaderTest, answers_a_waiting_ping_once) {
  FrontParts parts;
  Connection& connection = parts.client();
  const std::string read = request_frame(1, wire::Opcode::get_data, watch_body("/"));
  parts.reader.receive(connection, read + request_frame(wire::ping_xid, wire::Opcode::ping));
  parts.reader.answer_waiting_pings(connection, Zxid{5});
  parts.reader.answer_waiting_pings(connection, Zxid{6});
  parts.reader.consume(connection, read.size() - 4);
  EXPECT_TRUE(RequestReader::is_answered_ping(connection));
  parts.reader.answer_first_ping(connection);
  const auto sent = FrontParts::sent(connection);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].zxid, Zxid{5});
}

TEST(RequestReaderTest, stmk_waits_for_its_mask) {  // Protocol 1.9
  FrontParts parts;
  Connection& connection = parts.table.open();
  parts.reader.receive(connection, "stmk1234");
  ASSERT_TRUE(RequestReader::starts_with_word(connection));
  parts.reader.read_word(connection);
  EXPECT_TRUE(parts.reader.take_words().empty());
  parts.reader.receive(connection, "5678\n");
  parts.reader.read_word(connection);
  const auto words = parts.reader.take_words();
  ASSERT_EQ(words.size(), 1U);
  EXPECT_EQ(words[0].rest, "12345678");
}

}  // namespace
}  // namespace quorate::replica::testing
