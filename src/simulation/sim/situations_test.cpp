// Tests that the simulator raises no false alarm in situations that random faults rarely produce. Each test lists its
// faults explicitly, so that the situation arises with any seed.

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "simulation/sim/world.hpp"

namespace quorate::sim {
namespace {

using FaultKind = Fault::Kind;

Plan plan_with(std::uint64_t seed, ProgramKind program, std::vector<Fault> faults) {
  Plan plan = make_plan(seed, PlanOptions{.profile = "calm", .program = program, .servers = 3, .seconds = 8});
  plan.knobs.is_calm = false;
  plan.faults = std::move(faults);
  return plan;
}

Report expect_no_violation(const Plan& plan) {
  Report report = run(plan);
  EXPECT_FALSE(report.violation) << plan.seed << ": " << report.violation->invariant << " " << report.violation->words;
  return report;
}

TEST(Situations, a_leader_heals_itself_during_a_change_of_members) {
  std::uint64_t healed = 0;
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Plan plan =
        plan_with(seed, ProgramKind::registers,
                  {{.kind = FaultKind::wipe, .at_us = 3'000'000, .for_us = 100'000, .server = NodeId{3}},
                   {.kind = FaultKind::flip, .at_us = 3'900'000},
                   {.kind = FaultKind::snapshot, .at_us = 4'000'000 + 50'000 * static_cast<std::int64_t>(seed)}});
    healed += expect_no_violation(plan).goals.at("servers that healed a wrong state");
  }
  EXPECT_GT(healed, 0U);
}

TEST(Situations, several_files_of_a_server_are_damaged_before_its_next_start) {
  std::uint64_t resyncs = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const std::vector<Fault> faults(
        24, {.kind = FaultKind::rot, .at_us = 4'000'000, .for_us = 500'000, .server = NodeId{2}});
    resyncs +=
        expect_no_violation(plan_with(seed, ProgramKind::registers, faults)).goals.at("starts that set the data aside");
  }
  EXPECT_GT(resyncs, 0U);
}

TEST(Situations, an_operator_moves_a_server_before_the_cluster_has_formed) {
  Plan plan = plan_with(1, ProgramKind::replica,
                        {{.kind = FaultKind::kill, .for_us = 5'000'000, .server = NodeId{2}},
                         {.kind = FaultKind::kill, .for_us = 5'000'000, .server = NodeId{3}},
                         {.kind = FaultKind::relocate, .at_us = 2'000'000, .server = NodeId{1}}});
  plan.knobs.scenario = Scenario::imported;
  EXPECT_EQ(expect_no_violation(plan).goals.at("first voters added in one change"), 1U);
}

TEST(Situations, a_wiped_server_starts_just_before_the_cluster_has_to_be_quiet) {  // I-405
  const Plan plan =
      plan_with(1, ProgramKind::replica,
                {{.kind = FaultKind::wipe, .at_us = 7'999'000, .for_us = 3'000'000, .server = NodeId{3}}});
  EXPECT_GE(expect_no_violation(plan).goals.at("servers let in, or their former selves removed"), 2U);
}

// The cut hides the wipe from the leader, whose heartbeats go on naming what the old disk had acknowledged.
TEST(Situations, no_late_heartbeat_for_a_wiped_disk_reaches_its_replacement) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    expect_no_violation(
        plan_with(seed, ProgramKind::registers,
                  {{.kind = FaultKind::half_open, .at_us = 2'999'000, .for_us = 1'000'000, .server = NodeId{3}},
                   {.kind = FaultKind::wipe, .at_us = 3'000'000, .for_us = 100'000, .server = NodeId{3}},
                   {.kind = FaultKind::repeat, .at_us = 3'001'000, .for_us = 1'000'000, .amount = 1000},
                   {.kind = FaultKind::overtaken,
                    .at_us = 4'000'000,
                    .for_us = 3'000'000,
                    .server = NodeId{3},
                    .amount = 1'000'000}}));
  }
}

TEST(Situations, no_change_of_members_makes_a_damaged_disk_indispensable) {  // F-004
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Plan plan = plan_with(seed, ProgramKind::registers, {});
    plan.knobs.spares = 2;
    plan.faults.assign(8, {.kind = FaultKind::unreadable, .at_us = 3'000'000, .for_us = 100'000, .server = NodeId{2}});
    for (std::int64_t change = 0; change < 8; ++change) {
      plan.faults.push_back({.kind = FaultKind::members,
                             .at_us = 5'100'000 + 300'000 * change,
                             .amount = 10 * static_cast<std::int64_t>(seed) + change});
    }
    EXPECT_GT(expect_no_violation(plan).goals.at("fault unreadable"), 0U);
  }
}

TEST(Situations, all_servers_lose_power_and_the_ends_of_their_journals) {  // H-302
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Plan plan = plan_with(seed, ProgramKind::history, {});
    for (std::int64_t at_us = 2'000'000; at_us < plan.safety_us; at_us += 2'500'000) {
      plan.faults.push_back({.kind = FaultKind::power_all, .at_us = at_us, .for_us = 100'000});
    }
    EXPECT_GT(expect_no_violation(plan).committed, 10U);
  }
}

}  // namespace
}  // namespace quorate::sim
