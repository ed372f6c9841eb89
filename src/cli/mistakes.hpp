#pragma once

// What to tell a user whose command line does not parse.

#include <span>
#include <string>

namespace CLI {
class App;
}

namespace quorate::cli {

// A line about `words.front()`, which is no subcommand of `parent`. `path` names `parent`, as in "quorate members".
[[nodiscard]] std::string describe_unknown_command(const CLI::App& parent, const std::string& path,
                                                   std::span<const std::string> words);

// After `app` has failed to parse `words`: that line if a subcommand is unknown, and otherwise an empty string.
[[nodiscard]] std::string describe_unknown_subcommand(const CLI::App& app);
// The same for options: a line for each unknown one that has a likely meaning.
[[nodiscard]] std::string suggest_options(const CLI::App& app, std::span<const std::string> words);

}  // namespace quorate::cli
