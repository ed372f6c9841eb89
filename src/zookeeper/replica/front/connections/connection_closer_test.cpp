#include "zookeeper/replica/front/connections/connection_closer.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(ConnectionCloserTest, releases_the_session_and_abandons_writes_without_a_leader) {
  FrontParts parts;
  Connection& connection = parts.client(7);
  parts.flow.push_unanswered(connection, {.bytes = 10});
  parts.closer.close(connection, CloseReason::no_leader);
  parts.closer.close(connection, CloseReason::slow_reader);
  EXPECT_EQ(connection.closing.reason, CloseReason::no_leader);
  EXPECT_EQ(parts.stats.outstanding, 0U);
  EXPECT_EQ(parts.table.holder_of(SessionId{7}), nullptr);
  parts.closer.submit_farewells();
  ASSERT_EQ(parts.submissions.size(), 1U);
  EXPECT_EQ(parts.submissions[0].kind, wire::CommandKind::abandoned);
}

TEST(ConnectionCloserTest, submits_a_pending_close_session_unless_a_write_is_before_it) {
  FrontParts parts;
  const std::string close_session = request_frame(9, wire::Opcode::close_session);
  Connection& reader = parts.client(1);
  Connection& writer = parts.client(2);
  parts.reader.receive(reader, request_frame(8, wire::Opcode::get_data, watch_body("/")) + close_session);
  parts.reader.receive(writer, request_frame(8, wire::Opcode::set_data, set_body("/", "")) + close_session);
  parts.closer.on_socket_closed(reader);
  parts.closer.on_socket_closed(writer);
  parts.closer.submit_farewells();
  ASSERT_EQ(parts.submissions.size(), 1U);
  EXPECT_EQ(parts.submissions[0].session, SessionId{1});
  EXPECT_EQ(parts.submissions[0].xid, 9);
  EXPECT_TRUE(parts.closer.is_wanted(parts.submissions[0]));
}

}  // namespace
}  // namespace quorate::replica::testing
