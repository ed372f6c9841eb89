#include "zookeeper/replica/front/requests/read_barriers.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(ReadBarriersTest, a_barrier_covers_only_requests_that_arrived_before_it) {
  FrontParts parts;
  Connection& connection = parts.client();
  const std::string sync = request_frame(1, wire::Opcode::sync, Body().text("/").bytes);
  parts.reader.receive(connection, sync);
  EXPECT_FALSE(parts.barriers.pass_or_wait(connection));
  parts.reader.receive(connection, sync);
  parts.barriers.on_refused(parts.barriers.take().value().id);
  EXPECT_TRUE(connection.barrier.is_waiting);
  parts.barriers.on_passed(parts.barriers.take().value().id);
  EXPECT_TRUE(parts.barriers.pass_or_wait(connection));
  parts.reader.consume(connection, sync.size() - 4);
  EXPECT_FALSE(parts.barriers.pass_or_wait(connection));
}

TEST(ReadBarriersTest, disconnects_after_half_a_session_timeout_without_a_leader) {
  FrontParts parts;
  const Connection& connection = parts.client();
  parts.barriers.set_leader_contact(parts.clock.now());
  parts.pass_ms(4900);
  parts.barriers.close_cut_off();
  EXPECT_TRUE(connection.is_serving());
  parts.pass_ms(100);
  parts.barriers.close_cut_off();
  EXPECT_EQ(connection.closing.reason, CloseReason::no_leader);
}

TEST(ReadBarriersTest, the_gap_between_two_heartbeats_disconnects_nobody) {
  FrontParts parts;
  parts.config.sync_limit_ms = 50;
  parts.config.silence_ms_min = 300;
  const Connection& connection = parts.client();
  parts.barriers.set_leader_contact(parts.clock.now());
  parts.pass_ms(200);
  parts.barriers.close_cut_off();
  EXPECT_TRUE(connection.is_serving());
  EXPECT_EQ(parts.barriers.next_check(after_ms(parts.clock.now(), 500)), after_ms(parts.clock.now(), 100));
  parts.pass_ms(100);
  parts.barriers.close_cut_off();
  EXPECT_EQ(connection.closing.reason, CloseReason::no_leader);
}

TEST(ReadBarriersTest, read_only_mode_waits_for_an_election) {
  FrontParts parts;
  parts.config.serves_read_only = true;
  parts.config.min_session_timeout_ms = 200;
  parts.config.election_ms_max = 3000;
  parts.barriers.set_leader_contact(parts.clock.now());
  parts.pass_ms(2999);
  EXPECT_FALSE(parts.barriers.is_read_only());
  parts.pass_ms(1);
  EXPECT_TRUE(parts.barriers.is_read_only());
}

}  // namespace
}  // namespace quorate::replica::testing
