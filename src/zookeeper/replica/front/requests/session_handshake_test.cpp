#include "zookeeper/replica/front/requests/session_handshake.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(SessionHandshakeTest, refuses_an_unknown_session_only_after_a_barrier) {
  FrontParts parts;
  Connection& connection = parts.handshake.accept("10.0.0.1", 5000, {});
  const std::string resume = connect_frame(10000, 77);
  parts.reader.receive(connection, resume);
  EXPECT_FALSE(parts.handshake.handle_connect(connection, resume.substr(4), Degradation::normal));
  EXPECT_TRUE(connection.output.empty());
  parts.barriers.on_passed(parts.barriers.take().value().id);
  EXPECT_TRUE(parts.handshake.handle_connect(connection, resume.substr(4), Degradation::normal));
  EXPECT_EQ(connection.closing.reason, CloseReason::session_refused);
  EXPECT_TRUE(parts.submissions.empty());
}

TEST(SessionHandshakeTest, submits_a_new_session_and_gives_up_at_the_deadline) {  // Protocol 1.5, 1.8
  FrontParts parts;
  Connection& connection = parts.handshake.accept("10.0.0.1", 5000, {});
  EXPECT_TRUE(parts.handshake.handle_connect(connection, connect_frame(1).substr(4), Degradation::normal));
  EXPECT_EQ(connection.session.timeout_ms, parts.config.min_session_timeout_ms);
  ASSERT_EQ(parts.submissions.size(), 1U);
  EXPECT_EQ(parts.submissions[0].kind, wire::CommandKind::create_session);
  parts.pass_ms(parts.config.handshake_timeout_ms);
  parts.handshake.tick();
  EXPECT_EQ(connection.closing.reason, CloseReason::late_handshake);
}

TEST(SessionHandshakeTest, the_loop_wakes_for_the_deadline_of_a_silent_connection_only) {
  ServerOptions options;
  options.front.handshake_timeout_ms = 100;
  Server server(options);
  const MonoTime latest = after_ms(server.now, 500);
  Client::with_session(server);
  EXPECT_EQ(server.front.next_turn(latest), latest);
  server.open();
  EXPECT_EQ(server.front.next_turn(latest), after_ms(server.now, 100));
  server.front.serve(server.mail, after_ms(server.now, 100));
  EXPECT_EQ(server.front.stats().handshakes_timed_out, 1U);
}

}  // namespace
}  // namespace quorate::replica::testing
