#pragma once

// The description of a simulation run that the playground's web page sends. A running simulation cannot be copied, so
// the page keeps only this description, and each request replays the run from the start.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/scenario.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::play {

inline constexpr lab::Id run_servers_max = 64;
inline constexpr lab::Time run_time_max = lab::seconds(600);
inline constexpr std::uint64_t run_steps_max = 300'000;
inline constexpr std::size_t run_actions_max = 1000;
inline constexpr std::size_t action_bytes_max = 1024;

// A scenario command that the user issued during the run. It runs after `step` steps, and no earlier than `time`.
struct UserAction {
  std::uint64_t step = 0;
  lab::Time time = 0;
  std::string command;
};

// Which run a search reduces to a short scenario.
enum class ShrinkTarget : std::uint8_t { none, found_run, this_run };

struct RunRequest {
  const lab::Protocol* protocol = nullptr;
  lab::Scenario scenario;  // The scenario to run, with defaults filled in for everything its setup omits.
  std::vector<UserAction> actions;
  lab::Time until = 0;
  ShrinkTarget shrink = ShrinkTarget::none;
};

// Reads a JSON object with these keys. Only one of the first two is required.
//   protocol, text     A protocol's name, or a scenario file that names one.
//   scenario           A built-in scenario, or "random" for the workload under random faults.
//   seed, servers, variant, set
//                      Strings that override the scenario's header; `set` is an object of them. Variant "none" is the
//                      correct protocol.
//   actions            Objects with `step`, `us` and `command`.
//   until              Microseconds.
//   shrink             "found" or "this"; see search_violation().
// The error is a sentence for the user.
[[nodiscard]] Result<RunRequest> parse_run_request(std::string_view body);

}  // namespace quorate::cli::play
