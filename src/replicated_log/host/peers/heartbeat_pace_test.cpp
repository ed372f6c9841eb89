#include "replicated_log/host/peers/heartbeat_pace.hpp"

#include <gtest/gtest.h>

#include "replicated_log/raft/common/messages.hpp"

namespace quorate::host {
namespace {

MonoTime pace_time(std::int64_t ms) {
  return after_ms(MonoTime{}, 10'000 + ms);
}

TEST(HeartbeatPace, an_idle_leader_sleeps_until_its_next_heartbeat_once_the_last_is_answered) {
  HeartbeatPace pace(100);
  pace.sent(raft::Message{raft::Heartbeat{}}, pace_time(0));
  EXPECT_EQ(pace.idle_tick(raft::Role::leader, pace_time(0)), pace_time(50));
  pace.received(raft::Message{raft::HeartbeatReply{}}, pace_time(1));
  pace.sent(formats::StateDigest{}, pace_time(1));
  EXPECT_EQ(pace.idle_tick(raft::Role::leader, pace_time(1)), pace_time(100));
  EXPECT_EQ(pace.busy_tick(pace_time(1)), pace_time(51));
}

TEST(HeartbeatPace, an_idle_follower_ticks_only_when_a_heartbeat_is_late) {
  HeartbeatPace pace(100);
  EXPECT_EQ(pace.idle_tick(raft::Role::follower, pace_time(0)), pace_time(50));
  pace.received(raft::Message{raft::Heartbeat{}}, pace_time(0));
  EXPECT_EQ(pace.idle_tick(raft::Role::follower, pace_time(0)), pace_time(150));
  EXPECT_EQ(pace.idle_tick(raft::Role::follower, pace_time(150)), pace_time(200));
  EXPECT_EQ(pace.idle_tick(raft::Role::candidate, pace_time(0)), pace_time(50));
}

TEST(HeartbeatPace, long_intervals_do_not_lengthen_the_gaps_between_ticks) {
  HeartbeatPace pace(1000);
  pace.received(raft::Message{raft::Heartbeat{}}, pace_time(0));
  EXPECT_EQ(pace.idle_tick(raft::Role::follower, pace_time(0)), pace.busy_tick(pace_time(0)));
}

}  // namespace
}  // namespace quorate::host
