#pragma once

// The arguments of `quorate lab run`, and the scenario that they describe.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "simulation/lab/framework/scenario.hpp"
#include "support/base/result.hpp"

namespace quorate::cli {

// The flag values as the user typed them, not yet parsed.
struct LabRunOptions {
  std::string protocol;
  std::optional<std::string> scenario, seed, seeds, servers, variant, faults, duration;
  std::optional<std::string> loss, duplicate, delay, latency;
  std::vector<std::string> parameters, partitions, cuts, crashes, pauses, clocks;
  std::optional<std::string> trace, save;
  bool is_verbose = false;
  bool is_json = false;
  bool wants_shrink = false;
};

struct LabPlan {
  lab::Scenario scenario;
  // Whether no flag has changed the scenario. If one has, the scenario's expectations need not hold.
  bool is_unchanged = true;
};

// Reads the scenario, or makes one, and applies the flags other than --seeds.
[[nodiscard]] Result<LabPlan> plan_lab_run(const lab::Protocol& protocol, const LabRunOptions& options);
// The command line that repeats the run with this seed, quoted for a shell.
[[nodiscard]] std::string lab_replay_command(const LabRunOptions& options, std::uint64_t seed);

}  // namespace quorate::cli
