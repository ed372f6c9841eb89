#pragma once

// A running --start-command or --stop-command. It gets its own process session, so that a ZooKeeper server that it
// starts outlives the sealer and its terminal.

#include <optional>
#include <string>
#include <sys/types.h>

#include "support/base/result.hpp"

namespace quorate::migrate {

class ShellCommand {
 public:
  // The command inherits the file descriptor `inherited`, unless that is -1. Errors: io.
  static Result<ShellCommand> start(std::string command, int inherited = -1);

  // Waits up to `wait_ms`, and returns nothing if the command is still running. Death by signal N gives 128 + N.
  std::optional<int> exit_code(int wait_ms = 0);

 private:
  explicit ShellCommand(pid_t id) : id_(id) {}

  pid_t id_;
  std::optional<int> exit_code_;
};

}  // namespace quorate::migrate
