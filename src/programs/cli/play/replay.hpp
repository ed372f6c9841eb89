#pragma once

// Runs simulations for the playground. They are deterministic, so equal requests give equal answers.
//
// A replay runs the scenario up to the user's last action, or to its end if there are no actions, and continues until
// the time RunRequest::until. It stops early if an invariant is violated (like `quorate lab run`), the scenario has an
// error, or a limit is reached. It fails if the run cannot start or an action is refused.

#include <cstddef>
#include <cstdint>
#include <string>

#include "programs/cli/play/run_request.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::play {

inline constexpr std::size_t trace_bytes_max = 64U << 20;
inline constexpr std::uint64_t search_seeds_max = 2000;
inline constexpr std::uint64_t search_steps_max = 10'000'000;

// Replays the run and returns JSON lines: a summary, followed by the trace (docs/internals/formats/trace.md). The
// summary has `title`, `seed` (a string), `servers`, `us` (the time reached), `stopped` (why the run cannot continue,
// or empty), `expectations_met`, `expectations_failed`, and `end` (`step` and `us`) if the scenario has ended.
[[nodiscard]] Result<std::string> trace_run(const RunRequest& request);

// A scenario file that repeats the run.
[[nodiscard]] Result<std::string> save_run(const RunRequest& request);

// Searches for a seed that violates an invariant, counting up from the scenario's seed. The user's actions are ignored.
// Returns a JSON object in which `seeds` is the number of seeds tried. If the search succeeded, `seed` is the violating
// seed, as a string.
//
// With ShrinkTarget::found_run, `shrunk` is that run as a short scenario (lab::ShrunkRun::fields()). With
// ShrinkTarget::this_run there is no search: `shrunk` is the only key, and comes from the requested run with its
// actions.
[[nodiscard]] Result<std::string> search_violation(const RunRequest& request);

}  // namespace quorate::cli::play
