#pragma once

// quorate shell: zkCli's commands in one session.

#include <string>
#include <vector>

#include "cli/connect/connection.hpp"

namespace quorate::cli::shell {

// Runs `command`, or if it is empty, the lines of standard input. Returns the exit code: 1 if the last command failed.
[[nodiscard]] int run_shell(const ConnectionOptions& connection, bool allow_read_only,
                            const std::vector<std::string>& command);

}  // namespace quorate::cli::shell
