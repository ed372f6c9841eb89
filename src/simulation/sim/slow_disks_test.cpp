// whole clusters in which some disks are slower than others.

#include <cstdint>
#include <gtest/gtest.h>
#include <vector>

#include "simulation/sim/world.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t slow_from_us = 10'000'000;

// Server 1 leads from the fifth second on.
Plan plan_led_by_server_1(unsigned servers) {
  Plan plan = make_plan(2, PlanOptions{.profile = "calm", .servers = servers, .seconds = 50});
  plan.knobs.is_calm = false;
  plan.knobs.heals_quorum_first = false;
  plan.faults = {{.kind = Fault::Kind::transfer, .at_us = 5'000'000, .server = NodeId{1}, .amount = 1}};
  return plan;
}

void slow_down(Plan& plan, NodeId server, std::int64_t flush_us) {
  plan.faults.push_back({.kind = Fault::Kind::slow_disk,
                         .at_us = slow_from_us,
                         .for_us = 39'000'000,
                         .server = server,
                         .amount = flush_us});
}

std::uint64_t leaders_in(const Plan& plan) {
  const Report report = run(plan);
  EXPECT_FALSE(report.violation) << report.violation->invariant << " " << report.violation->words;
  return report.leaders_before_healing;
}

TEST(UnequalDisks, leadership_moves_once_and_only_to_a_clearly_faster_disk) {
  const auto leaders = [](const std::vector<std::int64_t>& flush_ms) {
    Plan plan = plan_led_by_server_1(3);
    for (unsigned id = 1; id <= flush_ms.size(); ++id) {
      slow_down(plan, NodeId{id}, 1000 * flush_ms[id - 1]);
    }
    return leaders_in(plan);
  };
  const std::uint64_t usual = leaders({});
  EXPECT_EQ(leaders({40}), usual + 1);
  EXPECT_EQ(leaders({1000}), usual + 1);
  EXPECT_EQ(leaders({40, 40}), usual + 1);
  EXPECT_EQ(leaders({10}), usual);
  EXPECT_EQ(leaders({0, 40}), usual);
  EXPECT_EQ(leaders({40, 40, 40}), usual);
  EXPECT_EQ(leaders({300, 100, 200}), usual);
}

// Servers 4 and 5 fail, so the quorum needs server 3, which has been away and gets a snapshot in many chunks.
TEST(UnequalDisks, a_leader_hands_over_if_its_disk_starves_a_follower_that_the_quorum_needs) {
  const auto leaders = [](std::int64_t flush_us) {
    Plan plan = plan_led_by_server_1(5);
    plan.knobs.snapshot_part_bytes = 8;
    plan.knobs.shorten_logs();
    plan.faults.push_back({.kind = Fault::Kind::power, .at_us = 6'000'000, .for_us = 4'000'000, .server = NodeId{3}});
    for (const NodeId server : {NodeId{4}, NodeId{5}}) {
      plan.faults.push_back(
          {.kind = Fault::Kind::power, .at_us = slow_from_us, .for_us = 39'000'000, .server = server});
    }
    slow_down(plan, NodeId{1}, flush_us);
    return leaders_in(plan);
  };
  EXPECT_EQ(leaders(600'000), leaders(0) + 1);
}

}  // namespace
}  // namespace quorate::sim
