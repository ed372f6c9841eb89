#include "zookeeper/replica/front/connections/flow_control.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"

namespace quorate::replica::testing {
namespace {

TEST(FlowControlTest, small_writes_do_not_overtake_one_that_waits_for_room) {  // Protocol 14.6
  FrontParts parts;
  parts.config.outstanding_bytes_max = 1000;
  Connection& first = parts.client(1);
  Connection& large = parts.client(2);
  Connection& small = parts.client(3);
  parts.flow.push_unanswered(first, {.bytes = 600});
  EXPECT_TRUE(parts.flow.admit_write(small, 10));
  EXPECT_FALSE(parts.flow.admit_write(large, 5000));
  EXPECT_FALSE(parts.flow.admit_write(small, 10));
  EXPECT_FALSE(parts.flow.wants_input(small));

  parts.flow.pop_unanswered(first);
  parts.flow.resume_waiting();
  ASSERT_EQ(parts.table.ready().size(), 2U);
  EXPECT_EQ(parts.table.pop_ready(), &large);
  EXPECT_TRUE(parts.flow.admit_write(large, 5000));
}

TEST(FlowControlTest, oversized_requests_share_a_budget) {  // KE-404
  FrontParts parts;
  parts.config.sizes.keeper_request_bytes_max = 100;
  Connection& first = parts.client(1);
  Connection& third = parts.client(3);
  EXPECT_TRUE(parts.flow.admit_oversized(first, 100));
  EXPECT_TRUE(parts.flow.admit_oversized(parts.client(2), 100));
  EXPECT_FALSE(parts.flow.admit_oversized(third, 100));
  parts.flow.release_oversized(first);
  EXPECT_TRUE(third.queued.is_ready);
  EXPECT_TRUE(parts.flow.admit_oversized(third, 100));
}

}  // namespace
}  // namespace quorate::replica::testing
