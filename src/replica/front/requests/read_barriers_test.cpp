#include "replica/front/requests/read_barriers.hpp"

#include <gtest/gtest.h>

#include "replica/testing/front_parts.hpp"
#include "replica/testing/harness.hpp"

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
  parts.barriers.set_leader_contact(parts.clock.now(), {});
  parts.pass_ms(4900);
  parts.barriers.close_cut_off();
  EXPECT_TRUE(connection.is_serving());
  parts.pass_ms(100);
  parts.barriers.close_cut_off();
  EXPECT_EQ(connection.closing.reason, CloseReason::no_leader);
}

}  // namespace
}  // namespace quorate::replica::testing
