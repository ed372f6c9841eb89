#include "simulation/lab/shrink/shrink.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

#include "simulation/lab/framework/session.hpp"
#include "simulation/lab/framework/unchecked.hpp"
#include "simulation/lab/protocols.hpp"

namespace quorate::lab::shrinking {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::uint64_t little_work = 20'000;

const Protocol& protocol_of(const Scenario& scenario) {
  return *find_protocol(scenario.protocol).value();
}

std::unique_ptr<Session> played(const Scenario& scenario) {
  auto session = Session::open(protocol_of(scenario), scenario, {}).value();
  const Result<void> done = session->finish();
  EXPECT_TRUE(done) << done.error().message;
  return session;
}

Scenario first_failing_run(const Protocol& protocol, const std::string& variant, std::uint64_t seed = 1) {
  Scenario scenario = random_scenario(protocol.random_run);
  scenario.protocol = protocol.name;
  scenario.setup.variant = variant;
  scenario.setup.seed = seed;
  while (scenario.setup.seed < seed + 1000 && played(scenario)->violations().empty()) {
    ++scenario.setup.seed;
  }
  return scenario;
}

// A higher limit on work only continues the same search. To save time, this stops at the first that gives a smaller
// run.
ShrunkRun shrink_a_little(const Scenario& original) {
  for (std::uint64_t work = little_work / 4;; work = std::min(4 * work, shrink_work_max)) {
    ShrunkRun shrunk = shrink(protocol_of(original), original, work).value();
    const bool is_smaller = shrunk.after.steps <= shrunk.before.steps && shrunk.after.commands < shrunk.before.commands;
    if (work == shrink_work_max || (is_smaller && !format_scenario(shrunk.scenario).contains("faults random"))) {
      return shrunk;
    }
  }
}

// Checks the result by playing its text, so that nothing rests on the shrinker's own report.
ShrunkRun checked(const Scenario& original, ShrunkRun shrunk) {
  const std::string text = format_scenario(shrunk.scenario);
  SCOPED_TRACE(text);
  Scenario saved = parse_scenario(text).value();
  const auto session = played(saved);
  const Violation before = played(original)->violations().at(0);
  const Violation after = session->violations().at(0);
  EXPECT_EQ(after.invariant, before.invariant);
  EXPECT_LE(after.step, before.step);
  EXPECT_LT(shrunk.after.commands, shrunk.before.commands);
  EXPECT_EQ(after.step, shrunk.after.steps);
  EXPECT_EQ(session->failures(), Words());
  EXPECT_THAT(text, Not(HasSubstr("faults random")));
  if (after.invariant == protocol_of(saved).liveness) {
    EXPECT_EQ(present_faults(session->simulation()), Words());
  }
  saved.setup.variant.clear();
  EXPECT_EQ(played(saved)->violations().empty(), shrunk.needs_variant);
  return shrunk;
}

ShrunkRun shrink_and_check(const Scenario& original, std::uint64_t work) {
  return checked(original, shrink(protocol_of(original), original, work).value());
}

TEST(LabShrink, the_counterexample_of_every_wrong_variant_shrinks) {
  for (const Protocol& protocol : protocols()) {
    for (const Named& variant : protocol.variants) {
      SCOPED_TRACE(protocol.name + " " + variant.name);
      const Scenario run = first_failing_run(protocol, variant.name);
      EXPECT_TRUE(checked(run, shrink_a_little(run)).needs_variant);
    }
  }
}

TEST(LabShrink, vote_by_index_takes_at_most_200_steps) {
  const ShrunkRun shrunk =
      shrink_and_check(first_failing_run(*find_protocol("raft").value(), "vote-by-index"), shrink_work_max / 2);
  EXPECT_LE(shrunk.after.steps, 200U);
  EXPECT_LE(shrunk.after.commands, 8U);
  EXPECT_TRUE(shrunk.needs_variant);
}

TEST(LabShrink, a_later_seed_shrinks_to_the_same_scenario_every_time) {
  const Scenario run = first_failing_run(*find_protocol("tcc").value(), "accept-late-try", 5000);
  EXPECT_EQ(shrink_and_check(run, little_work).fields().json(), shrink_and_check(run, little_work).fields().json());
}

TEST(LabShrink, a_scenario_without_a_variant_keeps_only_what_matters) {
  const auto mine = parse_scenario(
      "protocol primary-backup\nset mode async\nwrite 1 early\npause 3 20ms\nrun 1s\nsay Now.\nrestart 3\nrun 1s\n"
      "cut 1 2\nwrite 1 lost\nrun until commits=2\ncrash 1\npromote 2\nrun 1s\n");
  const ShrunkRun shrunk = shrink_and_check(mine.value(), 5 * little_work);
  EXPECT_LE(shrunk.after.commands, 3U);
  EXPECT_THAT(format_scenario(shrunk.scenario), HasSubstr("set mode async\n"));
}

TEST(LabShrink, liveness_is_checked_only_after_the_whole_quiet_period) {
  const Protocol& raft = *find_protocol("raft").value();
  const ShrunkRun shrunk = shrink_and_check(first_failing_run(raft, "campaign-once"), 5 * little_work);
  const std::vector<Scenario::Line>& lines = shrunk.scenario.lines;
  EXPECT_EQ(lines.at(lines.size() - 2).words, Words{"check-liveness"});
  EXPECT_GE(parse_duration(lines.at(lines.size() - 3).words.at(1)).value(), raft.random_run.quiet);
}

TEST(LabShrink, without_work_the_run_stays_as_it_is) {
  const Scenario run = first_failing_run(*find_protocol("2pc").value(), "majority-commits");
  const ShrunkRun shrunk = shrink(protocol_of(run), run, 0).value();
  EXPECT_EQ(played(shrunk.scenario)->violations().at(0).step, played(run)->violations().at(0).step);
}

}  // namespace
}  // namespace quorate::lab::shrinking
