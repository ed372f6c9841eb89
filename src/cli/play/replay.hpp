#pragma once

// The work behind the playground's requests. All of it is deterministic: equal requests give equal answers.
//
// A replay runs the user's actions, or the whole scenario if there are none, and then goes on to RunRequest::until. It
// stops early at a violation, as `quorate lab run` does, at a mistake in the scenario, or at a limit. It fails if the
// run cannot start or an action is refused.

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/result.hpp"
#include "cli/play/run_request.hpp"

namespace quorate::cli::play {

inline constexpr std::size_t trace_bytes_max = 64U << 20;
inline constexpr std::uint64_t search_seeds_max = 2000;
inline constexpr std::uint64_t search_steps_max = 10'000'000;

// JSON lines: a summary, and then the trace (docs/internals/formats/trace.md). The summary has `title`, `seed` (a
// string), `servers`, `us` (the time reached), `stopped` (why the run cannot go on, or empty), `expectations_met`,
// `expectations_failed`, and `end` (`step` and `us`) if the scenario has ended.
[[nodiscard]] Result<std::string> trace_run(const RunRequest& request);

// A scenario file that repeats the run.
[[nodiscard]] Result<std::string> save_run(const RunRequest& request);

// Runs the scenario without the actions for one seed after another, starting with its own. The result is a JSON object
// with the number of `seeds` that were tried and, if the last one violated an invariant, that `seed` as a string.
[[nodiscard]] Result<std::string> search_violation(const RunRequest& request);

}  // namespace quorate::cli::play
