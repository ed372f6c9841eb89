#pragma once

// The command lines of lock, elect, queue and register.

#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorate::cli::guard {

// For a wrapper such as `quorate lock`, removes the arguments after `--` and returns them. Returns nothing for other
// commands. The arguments are hidden from CLI11, which would parse one such as "[ -f a,b ]" as a list.
[[nodiscard]] std::optional<std::vector<std::string>> cut_wrapped_command(int& count, char** arguments);

void add_wrappers(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code);

}  // namespace quorate::cli::guard
