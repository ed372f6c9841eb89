#include "programs/server/service_log.hpp"

#include <gtest/gtest.h>

#include "programs/server/testing/opened_replica.hpp"

namespace quorate::server {
namespace {

TEST(service_log, the_time_until_service_counts_as_part_of_the_start) {
  const testing::OpenedReplica opened;
  ServiceLog log(opened.config, opened.replica, {.snapshot_us = 7, .log_us = {}, .entries = {}, .whole_us = 100});
  log.start(after_ms(net::monotonic_now(), -5));
  EXPECT_FALSE(log.has_announced());
  log.announce();
  EXPECT_TRUE(log.has_announced());
  EXPECT_GE(log.figures().log_us, 5000U);
  EXPECT_EQ(log.figures().whole_us, log.figures().log_us.value_or(0) + 100);
  EXPECT_EQ(log.figures().snapshot_us, 7U);
}

}  // namespace
}  // namespace quorate::server
