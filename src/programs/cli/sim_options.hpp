#pragma once

// The options of `quorate sim`. Numbers, ranges and lists are validated as text before anything runs.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/cli/sim_workers.hpp"
#include "simulation/sim/plan/faults.hpp"

namespace CLI {
class App;
}

namespace quorate::cli {

struct SimOptions {
  std::optional<std::uint64_t> seed;
  std::string seeds = "1..100";
  unsigned jobs = 1;
  sim::PlanOptions plan{.profile = "all"};
  std::string only_faults;  // The numbers of the faults to inject. Empty means all faults.
  std::string trace;
  std::string history;  // If set, this history file is checked and nothing is simulated.
  std::int64_t run_limit_s = 600;
  std::optional<bool> judges_goals;  // If unset, coverage goals are checked only in large campaigns over all profiles.
  bool keeps_going = false;
  bool no_shrink = false;
  bool is_verbose = false;  // Also print the counters that are zero.
};

// Registers the options. Each single option is validated during parsing.
void add_sim_options(CLI::App& command, SimOptions& options);

// Validates the options against each other and against the seed's plan, and completes `options.plan`. Returns an error
// message that names the option and its value, or nothing if the options are valid.
[[nodiscard]] std::optional<std::string> complete(SimOptions& options);

inline constexpr std::uint64_t seeds_max = 1'000'000'000'000;

// Parses "17" or "1..1000". Returns nothing for any other form, or for more than seeds_max seeds.
[[nodiscard]] std::optional<SeedRange> parse_range(std::string_view text);
// Parses "none" or a list of increasing numbers such as "0,3,12". Returns nothing for any other text.
[[nodiscard]] std::optional<std::vector<std::size_t>> parse_positions(std::string_view text);

}  // namespace quorate::cli
