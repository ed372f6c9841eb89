#pragma once

// Error messages and suggestions for a command line that does not parse.

#include <span>
#include <string>

namespace CLI {
class App;
}

namespace quorate::cli {

// Returns the error line for `words.front()`, an unknown subcommand of `parent`. `path` is the full name of `parent`,
// such as "quorate members".
[[nodiscard]] std::string describe_unknown_command(const CLI::App& parent, const std::string& path,
                                                   std::span<const std::string> words);

// Call after `app` has failed to parse. Returns the error line if a subcommand is unknown, or else an empty string.
[[nodiscard]] std::string describe_unknown_subcommand(const CLI::App& app);
// Call after `app` has failed to parse `words`. Returns a "Did you mean" line for each unknown option that resembles a
// known one.
[[nodiscard]] std::string suggest_options(const CLI::App& app, std::span<const std::string> words);

}  // namespace quorate::cli
