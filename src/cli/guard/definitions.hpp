#pragma once

// The command lines of lock, elect, queue and register.

#include <optional>
#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorate::cli::guard {

// If the arguments name a command that wraps another, cuts off what follows `--` and returns it. CLI11 must not see
// those words: it would split one such as "[ -f a,b ]" as a list.
[[nodiscard]] std::optional<std::vector<std::string>> cut_wrapped_command(int& count, char** arguments);

void add_wrappers(CLI::App& app, const std::vector<std::string>& wrapped, int& exit_code);

}  // namespace quorate::cli::guard
