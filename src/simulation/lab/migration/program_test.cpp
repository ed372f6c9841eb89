// Each test has to reach a rare situation that once failed a campaign of `quorate sim --program migration`.

#include "simulation/lab/migration/program.hpp"

#include <cstdint>
#include <gtest/gtest.h>

#include "simulation/sim/testing/seek_goal.hpp"

namespace quorate::lab::migration {
namespace {

auto migration_with_faults_for(std::int64_t seconds) {
  return [seconds](std::uint64_t seed) {
    return run(sim::make_plan(seed, {.profile = "all", .program = sim::ProgramKind::migration, .seconds = seconds}),
               nullptr);
  };
}

TEST(Regressions, a_switch_is_aborted_while_the_log_is_not_idle) {  // M-604
  sim::testing::seek_goal("aborted while the log was not idle", 7, migration_with_faults_for(60));
}

TEST(Regressions, a_throttled_leader_has_no_capacity_left_for_a_lagging_follower) {  // M-604
  sim::testing::seek_goal("writes that waited for a throttled leader", 4, [](std::uint64_t seed) {
    sim::Plan plan = sim::make_plan(seed, {.profile = "all", .program = sim::ProgramKind::migration, .seconds = 6});
    plan.faults = {
        {.kind = sim::Fault::Kind::isolate, .at_us = 100'000, .for_us = plan.safety_us - 100'000, .server = NodeId{3}}};
    return run(plan, nullptr);
  });
}

TEST(Regressions, clients_write_faster_than_a_throttled_leader_commits) {  // I-407
  sim::testing::seek_goal("writes that waited for a throttled leader after the take-over", 23,
                          migration_with_faults_for(60));
}

TEST(Regressions, a_throttled_leader_has_no_capacity_left_before_the_way_back) {  // M-607
  sim::testing::seek_goal("writes that waited for a throttled leader before the way back", 1583442210,
                          migration_with_faults_for(10));
}

TEST(Regressions, an_earlier_partition_ends_while_only_a_quorum_should_be_connected) {  // I-407
  sim::testing::seek_goal("cuts that the end of an earlier partition has undone", 46, migration_with_faults_for(6));
}

}  // namespace
}  // namespace quorate::lab::migration
