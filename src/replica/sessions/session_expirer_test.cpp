#include "replica/sessions/session_expirer.hpp"

#include <gtest/gtest.h>

#include "replica/testing/write_path.hpp"

namespace quorate::replica {
namespace {

class SessionExpirerTest : public ::testing::Test {
 protected:
  SessionExpirerTest() {
    path.on_applied = [this](const Outcome& outcome, const Origin&) { expirer.on_applied(outcome, true); };
    path.machine.before_session_end([this](const wire::Command& end) { expirer.record_end(end); });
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
  SessionExpirer expirer{path.config, path.core, path.machine.tree(), path.clock, path.forwarder};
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

TEST_F(SessionExpirerTest, a_follower_expires_nothing_and_reports_each_session_once) {
  path.advance_ms(60'000);
  expirer.tick_as_follower();
  EXPECT_FALSE(path.forwarder.has_waiting());
  expirer.queue_touch(session);
  expirer.queue_touch(session);
  std::vector<wire::PeerEnvelope> out;
  expirer.report_touches(NodeId{2}, Term{1}, out);
  ASSERT_EQ(out.size(), 1U);
  EXPECT_EQ(std::get<wire::SessionTouches>(out[0].message).sessions, std::vector{session});
}

}  // namespace
}  // namespace quorate::replica
