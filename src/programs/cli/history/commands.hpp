#pragma once

// Implements the commands that use a cluster's history. docs/history.md and docs/undo.md describe them.

#include "programs/cli/znodes/commands.hpp"

namespace quorate::cli {

zk::Result<void> run_history(zk::Client& client, const znodes::Arguments& arguments);
zk::Result<void> run_diff(zk::Client& client, const znodes::Arguments& arguments);
zk::Result<void> run_undo(zk::Client& client, const znodes::Arguments& arguments);
// quorate watch. With --from or --data it follows the change feed, and otherwise it is znodes::run_watch().
zk::Result<void> run_follow(zk::Client& client, const znodes::Arguments& arguments);

}  // namespace quorate::cli
