// Each test has to reach a rare situation that once failed a campaign of `quorate sim --program migration`.

#include "simulation/lab/migration/program.hpp"

#include <cstdint>
#include <gtest/gtest.h>

#include "simulation/sim/testing/seek_goal.hpp"

namespace quorate::lab::migration {
namespace {

sim::Report run_migration(std::uint64_t seed) {
  return run(sim::make_plan(seed, {.profile = "all", .program = sim::ProgramKind::migration}), nullptr);
}

TEST(Regressions, a_switch_is_aborted_while_the_log_is_not_idle) {  // M-604
  sim::testing::seek_goal("aborted while the log was not idle", 6, run_migration);
}

TEST(Regressions, a_throttled_leader_has_no_capacity_left_for_a_lagging_follower) {  // M-604
  sim::testing::seek_goal("writes that waited for a throttled leader", 511552861, run_migration);
}

TEST(Regressions, clients_write_faster_than_a_throttled_leader_commits) {  // I-407
  sim::testing::seek_goal("writes that waited for a throttled leader after the take-over", 13, run_migration);
}

TEST(Regressions, an_earlier_partition_ends_while_only_a_quorum_should_be_connected) {  // I-407
  sim::testing::seek_goal("cuts that the end of an earlier partition has undone", 270, run_migration);
}

}  // namespace
}  // namespace quorate::lab::migration
