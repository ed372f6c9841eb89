#pragma once

// Executes simulated runs in child processes. That uses all cores, and a run that fails an assertion or never
// ends is reported as a failure instead of taking the campaign down.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "simulation/sim/plan/faults.hpp"
#include "simulation/sim/world.hpp"

namespace quorate::cli {

inline constexpr const char* assertion = "R-007";  // Reported when a run's process dies, by assertion or signal.
inline constexpr const char* endless = "F-001";    // Reported when a run exceeds its CPU time limit.

// Describes a failed run.
struct RunFailure {
  std::uint64_t seed = 0;
  std::string invariant;
  std::string words;  // The message. For an assertion, this is its text and source location.
  std::string said;   // The last part of the process's standard error output.
};

// Returns whether two failures count as the same when a run is shrunk. Assertions are compared by text and source
// location, and other failures by rule id.
[[nodiscard]] bool is_same(const RunFailure& one, const RunFailure& other);

struct SeedRange {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
};

// Like sim::run(), but also supports the migration program, which depends on the lab.
[[nodiscard]] sim::Report run_program(const sim::Plan& plan, sim::Trace::Sink sink);

struct Runs {
  SeedRange seeds;
  unsigned jobs = 1;
  std::function<sim::Plan(std::uint64_t seed)> plan_of;
  // The CPU time limit of each run. One second is added for each simulated second.
  std::int64_t limit_s = 600;
  std::function<sim::Report(const sim::Plan&, sim::Trace::Sink)> run = run_program;
};

// Callbacks for run_seeds(). Those that return a bool stop the campaign by returning false.
struct RunEvents {
  std::function<bool(std::uint64_t seed, const sim::Report& report)> on_report;  // Seeds finish in any order.
  std::function<bool(const RunFailure& failure)> on_failure;                     // Follows the run's report, if any.
  std::function<void(std::string_view line)> on_line;  // Receives each trace line. Null turns tracing off.
};

// Runs the plans of all seeds, `jobs` at a time.
void run_seeds(const Runs& runs, const RunEvents& events);

// Runs one plan in a child process, and returns its failure, if any.
[[nodiscard]] std::optional<RunFailure> failure_of(const sim::Plan& plan, std::int64_t limit_s);

}  // namespace quorate::cli
