// These tests repeat a run many times, and each time make a different disk call fail on all members. The members then
// restart without the fault, and the invariant checkers verify that no acknowledged write is lost. The
// StorageJournal tests do the same for the history journal.

#include <cstdlib>
#include <gtest/gtest.h>
#include <set>

#include "replicated_log/storage/disk_error.hpp"
#include "simulation/sim/plan/passing_errors.hpp"
#include "simulation/sim/world.hpp"

namespace quorate::sim {
namespace {

// Returns a plan for three members with snapshots and a compacted log. A fault of the kind `cause` stops all members at
// once. Each member then restarts and scrubs its files.
Plan plan_of_restart(std::uint64_t seed, Fault::Kind cause) {
  Plan plan{.seed = seed, .profile = "disks", .knobs = {}, .servers = 3, .safety_us = 1'500'000, .faults = {}};
  plan.knobs.shorten_logs();
  plan.knobs.timing.heartbeat_us = 50'000;
  plan.knobs.timing.election_us = 200'000;
  plan.knobs.tick_us = 25'000;
  plan.knobs.weak_clients = 0;
  plan.faults = {{.kind = cause, .at_us = 900'000},
                 {.kind = Fault::Kind::bad_call, .at_us = 900'001, .for_us = 500'000, .amount = 1'000'000}};
  return plan;
}

void fail_each_call(Plan plan) {
  // By default only every 13th call is tested. `./check --long crash` sets this variable to test them all.
  const std::size_t stride = std::getenv("QUORATE_EVERY_CALL") != nullptr ? 1 : 13;
  std::set<ErrorCode> tried;  // Each ErrorCode is tested only once. EACCES and EMFILE map to the same one.
  for (std::size_t error = 0; error < passing_errnos.size(); ++error) {
    if (!tried.insert(storage::code_of_errno(passing_errnos.at(error))).second) {
      continue;
    }
    std::size_t call = error % stride;
    for (bool has_failed = true; has_failed; call += stride) {
      SCOPED_TRACE(::testing::Message() << "errno " << passing_errnos.at(error) << ", call " << call);
      plan.faults.back().amount = static_cast<std::int64_t>(call * passing_errnos.size() + error);
      const Report report = run(plan);
      ASSERT_FALSE(report.violation) << report.violation->invariant << " " << report.violation->words;
      ASSERT_EQ(report.goals.at("waits that only the operator could end"), 0U);
      ASSERT_EQ(report.goals.at("starts that set the data aside"), 0U);
      has_failed = report.goals.at("single calls on a disk that failed") > 0;
    }
    EXPECT_GT(call, 100U);
  }
}

TEST(FailedCalls, cost_nothing_in_a_start_and_a_scrub) {
  const Plan plan = plan_of_restart(1, Fault::Kind::power_all);
  ASSERT_GE(run(plan).goals.at("snapshots taken"), 6U);
  fail_each_call(plan);
}

TEST(FailedCalls, cost_nothing_in_a_repair) {
  for (std::uint64_t seed = 1; seed < 500; ++seed) {
    const Plan plan = plan_of_restart(seed, Fault::Kind::scatter);
    const auto goals = run(plan).goals;
    if (goals.at("starts that cut damage out of the log") >= 3 &&
        goals.at("repairs that ended without a leader") >= 2 && goals.at("snapshots installed") > 0 &&
        goals.at("fault bad_call") > 0 && goals.at("waits that only the operator could end") == 0) {
      return fail_each_call(plan);
    }
  }
  FAIL() << "no seed has damaged all three logs";
}

}  // namespace
}  // namespace quorate::sim
