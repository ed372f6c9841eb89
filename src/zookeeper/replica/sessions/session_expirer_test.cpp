#include "zookeeper/replica/sessions/session_expirer.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/harness.hpp"
#include "zookeeper/replica/testing/write_path.hpp"
#include "zookeeper/wire/entry/session_touches.hpp"

namespace quorate::replica {
namespace {

class SessionExpirerTest : public ::testing::Test {
 protected:
  SessionExpirerTest() {
    path.on_applied = [this](const Outcome& outcome, const Origin&) { expirer.on_applied(outcome, true); };
    path.machine.before_session_end([this](const wire::Command& end, bool is_own) { expirer.record_end(end, is_own); });
    session = path.open_session();
    expirer.restart_timeouts();
    lead_for(100);
  }
  void lead_for(std::int64_t ms, std::int64_t step_ms = 100) {
    for (; ms > 0; ms -= step_ms) {
      path.advance_ms(step_ms);
      expirer.begin_tick(step_ms * 1000);
      expirer.tick_as_leader(true);
      path.commit();
    }
  }

  testing::WritePath path;
  SessionExpirer expirer{path.config, path.node, path.machine.tree(), path.queue};
  SessionId session{};  // Its timeout is 4 s, and it expires up to one tickTime of 2 s later.
};

TEST_F(SessionExpirerTest, a_session_expires_a_timeout_after_it_was_last_heard) {
  lead_for(3000);
  expirer.touch(session, path.clock.now());
  lead_for(3900);
  EXPECT_EQ(path.stats.sessions_expired, 0U);
  lead_for(2500);
  ASSERT_NE(expirer.ended_sessions().find(session), nullptr);
  EXPECT_EQ(expirer.ended_sessions().find(session)->cause, EndedSession::Cause::expired);
  EXPECT_EQ(expirer.expiry().size(), 0U);
}

TEST_F(SessionExpirerTest, a_pause_of_the_leader_does_not_count) {
  lead_for(60'000, 60'000);
  lead_for(3000);
  EXPECT_EQ(path.stats.sessions_expired, 0U);
  lead_for(4000);
  EXPECT_EQ(path.stats.sessions_expired, 1U);
}

TEST_F(SessionExpirerTest, a_crowd_expires_no_faster_than_the_leader_applies) {  // S-213
  for (int count = 1; count < 600; ++count) {
    path.open_session();
  }
  for (int tick = 0; tick < 80; ++tick) {
    path.advance_ms(100);
    expirer.begin_tick(100'000);
    expirer.tick_as_leader(true);
    if (path.forwarder.unapplied() > 0) {
      break;
    }
  }
  expirer.tick_as_leader(true);
  EXPECT_EQ(path.forwarder.unapplied(), 256U);
  lead_for(2500);
  EXPECT_EQ(path.stats.sessions_expired, 600U);
}

TEST_F(SessionExpirerTest, a_follower_expires_nothing_and_reports_each_session_once) {
  path.advance_ms(60'000);
  expirer.tick_as_follower();
  EXPECT_FALSE(path.forwarder.has_waiting());
  expirer.queue_touch(session);
  expirer.queue_touch(session);
  std::vector<formats::PeerEnvelope> out;
  expirer.report_touches(NodeId{2}, Term{1}, out);
  ASSERT_EQ(out.size(), 1U);
  EXPECT_EQ(std::get<formats::ApplicationMessage>(out[0].message).bytes, wire::encode_session_touches({&session, 1}));
}

// Runs the server like the real event loop, sleeping until each deadline. Returns the milliseconds until `path` was
// deleted.
std::int64_t lifetime_ms_in_an_idle_loop(testing::Server& server, std::string_view path) {
  const MonoTime begin = server.now;
  for (int turn = 0; turn < 100 && server.replica.tree().find(path); ++turn) {
    const MonoTime deadline = server.replica.expirer().next_deadline(after_ms(server.now, 500));
    server.advance_ms((elapsed_us(server.now, deadline) + 999) / 1000);
    server.turn();
  }
  EXPECT_FALSE(server.replica.tree().find(path));
  return elapsed_us(begin, server.now) / 1000;
}

TEST(ExpirerDeadline, a_short_ttl_does_not_wait_for_another_reason_to_wake_up) {
  testing::Server server({.switches = {.extended_types = true}, .container_check_ms = 1});
  testing::Client client = testing::Client::with_session(server);
  const auto sleep_ms = [&server] {
    return elapsed_us(server.now, server.replica.expirer().next_deadline(after_ms(server.now, 500))) / 1000;
  };
  EXPECT_EQ(sleep_ms(), 500) << "there is nothing to check";
  const std::string body = testing::create_body("/short", "", 5) + testing::Body().wide(10).bytes;
  ASSERT_EQ(client.call(wire::Opcode::create_ttl, body).error, 0);
  EXPECT_LE(lifetime_ms_in_an_idle_loop(server, "/short"), 13);
  server.run();
  EXPECT_EQ(sleep_ms(), 500);
}

TEST(ExpirerDeadline, a_session_expires_at_its_tick) {
  testing::Server server;
  testing::Client client = testing::Client::with_session(server, 4000);
  client.create("/owned", "", 1);
  // The timeout is rounded up to the next 2 s tick, plus the allowance for activity reports in transit.
  EXPECT_LE(lifetime_ms_in_an_idle_loop(server, "/owned"), 6000 + SessionExpiry::report_lag_ms + 3);
}

TEST(ExpirerDeadline, the_cleaner_rests_while_it_may_delete_nothing) {
  ContainerCleaner cleaner(10, 1);
  ASSERT_EQ(cleaner.allowance({}), 0U);
  EXPECT_EQ(cleaner.next_look(), after_ms({}, 10));
  ASSERT_EQ(cleaner.allowance(after_ms({}, 10)), 1U);
  cleaner.proposed(1, 1, 5);
  EXPECT_EQ(cleaner.next_look(), std::nullopt);
  cleaner.settled();
  EXPECT_EQ(cleaner.next_look(), after_ms({}, 60'000));
}

}  // namespace
}  // namespace quorate::replica
