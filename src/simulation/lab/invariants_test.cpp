// Tests that every invariant can be violated. A check that can never fail proves nothing.

#include <gtest/gtest.h>
#include <set>
#include <string>

#include "simulation/lab/framework/session.hpp"
#include "simulation/lab/framework/unchecked.hpp"
#include "simulation/lab/protocols.hpp"

namespace quorate::lab {
namespace {

constexpr std::uint64_t tripping_seeds_max = 300;

std::unique_ptr<Session> finished(const Protocol& protocol, const Scenario& scenario) {
  auto session = Session::open(protocol, scenario, {}).value();
  EXPECT_TRUE(session->finish());
  return session;
}

// Returns the invariants that neither a built-in scenario nor a wrong variant under random faults violates.
std::set<std::string> never_violated(const Protocol& protocol, std::uint64_t seeds) {
  std::set<std::string> left;
  for (const Named& invariant : protocol.invariants) {
    left.insert(invariant.name);
  }
  const auto play = [&](const Scenario& scenario) {
    const auto session = finished(protocol, scenario);
    for (const Violation& violation : session->violations()) {
      EXPECT_EQ(std::ranges::count(protocol.invariants, violation.invariant, &Named::name), 1) << violation.invariant;
      left.erase(violation.invariant);
    }
  };
  for (const BuiltInScenario& built_in : scenarios_of(protocol)) {
    if (format_scenario(built_in.scenario).contains("expect violation")) {
      play(built_in.scenario);
    }
  }
  Scenario random = random_scenario(protocol.random_run);
  for (random.setup.seed = 1; random.setup.seed <= seeds && !left.empty(); ++random.setup.seed) {
    for (const Named& variant : protocol.variants) {
      random.setup.variant = variant.name;
      play(random);
    }
  }
  return left;
}

// Plays the scenario, and returns its unchecked invariants, each as "name: reason".
Words unchecked_after(std::string_view text) {
  const Scenario scenario = parse_scenario(text).value();
  const auto session = finished(*find_protocol(scenario.protocol).value(), scenario);
  Words lines;
  for (const Named& one : unchecked_invariants(session->simulation())) {
    lines.push_back(one.name + ": " + one.summary);
  }
  return lines;
}

TEST(LabInvariants, each_is_violated_by_a_scenario_or_a_wrong_variant) {  // L-505
  for (const Protocol& protocol : protocols()) {
    EXPECT_EQ(never_violated(protocol, tripping_seeds_max), std::set<std::string>()) << protocol.name;
    EXPECT_EQ(std::ranges::count(protocol.invariants, protocol.liveness, &Named::name), 1) << protocol.name;
  }
}

TEST(LabInvariants, one_that_nothing_violates_is_found) {
  Protocol protocol = *find_protocol("2pc").value();
  protocol.invariants.push_back({"always-green", ""});
  EXPECT_TRUE(never_violated(protocol, 3).contains("always-green"));
}

TEST(LabInvariants, liveness_counts_as_checked_only_after_its_check) {
  EXPECT_EQ(unchecked_after("protocol raft\nrun 2s\ncheck-liveness\n"),
            Words{"linearizable-reads: no read was answered"});
  const std::string with_read = "protocol raft\nrun 1s\nread leader\nrun 1s\n";
  EXPECT_EQ(unchecked_after(with_read + "check-liveness\n"), Words());
  EXPECT_EQ(unchecked_after(with_read), Words{"liveness: the run does not end with `check-liveness`"});
  EXPECT_EQ(unchecked_after(with_read + "check-liveness\ncrash 1-3\n"),
            Words{"liveness: it is promised only after the faults end, and 3 of 5 nodes are down"});
  EXPECT_EQ(unchecked_after("protocol 2pc\ncut coordinator all commit\nwrite 1 x\nrun 2s\n"),
            Words{"termination: it is promised only after the faults end, and links are cut or held"});
}

TEST(LabInvariants, one_that_does_not_apply_is_not_checked) {
  EXPECT_EQ(unchecked_after("protocol primary-backup\nset mode async\nrun 1s\ncheck-liveness\n"),
            Words{"every-copy: the mode is asynchronous"});
}

}  // namespace
}  // namespace quorate::lab
