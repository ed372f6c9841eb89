#include <gtest/gtest.h>
#include <string>
#include <string_view>

#include "simulation/sim/campaign.hpp"

namespace quorate::sim {
namespace {

Plan founding_plan(std::uint64_t seed, std::int64_t seconds) {
  return make_plan(seed, PlanOptions{.program = ProgramKind::founding, .seconds = seconds});
}

// Everything that a run tells.
std::string tell(const Plan& plan) {
  std::string lines;
  (void)run(plan, [&lines](std::string_view line) { lines.append(line).append("\n"); });
  return lines;
}

TEST(FoundingProgram,
     one_cluster_whatever_is_lost_crashes_or_is_wiped) {  // R-118, R-119, PAXOS-09, PAXOS-11, F-311, F-704
  Tally tally;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    const Report report = run(founding_plan(seed, 30));
    ASSERT_FALSE(report.violation) << seed << ": " << report.violation->words;
    tally.add(report);
  }
  for (const auto& [goal, count] : tally.goals) {
    EXPECT_GT(count, 5U) << goal;  // I-505: the storm has been where it is dangerous.
  }
}

TEST(FoundingProgram, an_id_that_a_lost_roster_has_chosen_is_not_proposed_again) {  // R-805
  const Report report = run(founding_plan(1087, 60));
  EXPECT_EQ(report.violation.value_or(Violation{}).words, "");
}

TEST(FoundingProgram, ends_after_as_many_steps_as_were_asked_for) {
  Plan plan = founding_plan(3, 10);
  plan.steps_max = 100;
  EXPECT_EQ(run(plan).steps, 100U);
}

TEST(FoundingProgram, any_fault_can_be_left_out) {  // F-006
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const Plan plan = founding_plan(seed, 5);
    const std::string all = tell(plan);
    EXPECT_EQ(all, tell(plan)) << seed;  // I-501
    const std::string none = tell(with_faults(plan, {}));
    EXPECT_EQ(none.find(R"("event":"fault")"), std::string::npos) << seed;
    EXPECT_EQ(none.find(R"("event":"wipe")"), std::string::npos) << seed;
    EXPECT_EQ(none.find(R"("event":"cut")"), std::string::npos) << seed;
  }
}

}  // namespace
}  // namespace quorate::sim
