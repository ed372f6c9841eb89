#pragma once

// quorate shell: zkCli's commands in one session.

#include <string>
#include <vector>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::cli::shell {

struct ShellOptions {
  ConnectionOptions connection{};
  std::string client_configuration{};  // The path of a properties file of the Java client, or empty.
  bool allow_read_only = false;
  // Only prints the answer to the four-letter word srvr, without a session. zkServer.sh status needs that for TLS.
  bool asks_srvr = false;
};

// Runs `command`, or if it is empty, the lines of standard input. Returns the exit code: 1 if the last command failed.
[[nodiscard]] int run_shell(const ShellOptions& given, const std::vector<std::string>& command);

}  // namespace quorate::cli::shell
