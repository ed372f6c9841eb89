#include <chrono>
#include <cstdio>
#include <fmt/format.h>
#include <memory>
#include <quorate/rsm/simulate.hpp>
#include <thread>

#include "programs/rsm/simulation/machine_workload.hpp"
#include "simulation/sim/world.hpp"

namespace quorate::rsm {
namespace {

constexpr std::int64_t fault_seconds = 10;
constexpr std::chrono::milliseconds coarsest_clock{1050};  // time() counts seconds.

// Uses the same faults as the simulator's `registers` program, except for the one that makes a majority lose its data.
sim::Plan plan_of(std::uint64_t seed, bool has_files) {
  sim::Plan plan = sim::make_plan(
      seed, {.profile = "all", .seconds = fault_seconds, .may_have_groups = false, .may_be_routine = false});
  plan.knobs.has_leases = false;
  plan.knobs.snapshot_entries = std::min<std::uint64_t>(plan.knobs.snapshot_entries, 100);
  // With short logs and frequent crashes, members often fetch each other's files and crash while writing them.
  if (has_files && !plan.knobs.is_calm && seed % 3 != 0) {
    plan.knobs.shorten_logs();
    plan.knobs.fatal_per_mille =
        plan.profile == "episodes" ? 0 : std::max<std::uint64_t>(plan.knobs.fatal_per_mille, 10);
  }
  if (has_files) {
    plan.knobs.snapshot_part_bytes = std::max<std::size_t>(plan.knobs.snapshot_part_bytes, seed % 2 == 0 ? 4096 : 300);
  }
  std::erase_if(plan.faults, [](const sim::Fault& fault) { return fault.kind == sim::Fault::Kind::relapse; });
  return plan;
}

// Runs without other faults check when the leader changes. Half of the others have no slow or failing task, because
// those leave time for fewer commands and snapshots.
TaskPlan add_task_faults(sim::Plan& plan) {
  using enum TaskPlan::Kind;
  const bool is_chosen = sim::fork(plan.seed, 5).chance(1, 2);
  TaskPlan tasks{.end = MonoTime{plan.safety_us}};
  if (plan.knobs.is_calm && plan.faults.empty()) {
    tasks.kind = is_chosen ? stuck_leader : equally_slow;
    plan.profile = is_chosen ? "stalls" : plan.profile;  // A calm run must keep its leader (I-403).
  } else if (is_chosen && plan.profile != "episodes") {  // An episode has one fault at a time.
    tasks.kind = random;
  }
  return tasks;
}

// Returns what went wrong, if anything.
std::optional<std::string> run_seed(std::uint64_t seed, const Subject& subject, LogChecker& checker, Report& report) {
  if (checker.failure()) {
    return checker.failure();
  }
  sim::Plan plan = plan_of(seed, subject.maker.takes_directory);
  const TaskPlan tasks = add_task_faults(plan);
  const auto make_workload = [&](const sim::Surroundings& around) {
    return std::make_unique<MachineWorkload>(around, seed, subject, checker, tasks);
  };
  const std::optional<sim::Violation> violation = sim::World(plan, make_workload).run().violation;
  ++report.runs;
  report.commands += checker.commands();
  report.loads += checker.loads();
  report.faults += plan.faults.size();
  if (checker.failure()) {
    return checker.explain();
  }
  if (!violation || violation->invariant.empty()) {
    return violation ? std::optional(violation->words) : std::nullopt;
  }
  return fmt::format(
      "the cluster broke Quorate's rule {}: {}. Your state machine passed its checks; please report this",
      violation->invariant, violation->words);
}

Report failed(Report report, std::uint64_t seed, const std::string& what) {
  report.seed = seed;
  report.message = fmt::format("seed {} failed: {}", seed, what);
  std::fprintf(stderr, "quorate::rsm::simulate: %s\n", report.message.c_str());
  return report;
}

Report run_seeds(Seeds seeds, const Subject& subject) {
  Report report;
  if (subject.maker.takes_directory && !subject.observe) {
    return failed(report, seeds.first, "simulate() needs `observe` to compare states that are on disk");
  }
  if (!subject.maker.make || !subject.next_command || seeds.first > seeds.last) {
    return failed(report, seeds.first, "simulate() needs next_command, and a first seed that is not above the last");
  }
  LogChecker first(subject);
  if (const std::optional<std::string> wrong = run_seed(seeds.first, subject, first, report)) {
    return failed(report, seeds.first, *wrong);
  }
  const auto first_ended = std::chrono::steady_clock::now();
  for (std::uint64_t seed = seeds.first; seed < seeds.last;) {
    LogChecker checker(subject);
    if (const std::optional<std::string> wrong = run_seed(++seed, subject, checker, report)) {
      return failed(report, seed, *wrong);
    }
  }
  std::this_thread::sleep_until(first_ended + coarsest_clock);
  first.repeat();
  if (first.failure()) {
    return failed(report, seeds.first, *first.failure());
  }
  report.passed = true;
  return report;
}

}  // namespace

Report simulate(Seeds seeds, const Subject& subject) {
  Subject whole = subject;
  if (subject.make != nullptr) {
    whole.maker = maker_of<StateMachine>(subject.make);
  }
  return run_seeds(seeds, whole);
}

}  // namespace quorate::rsm
