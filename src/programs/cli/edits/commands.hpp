#pragma once

// The commands that read znodes and then write, without losing what another client writes in between.

#include <quorate/client.hpp>

#include "programs/cli/znodes/commands.hpp"

namespace quorate::cli::edits {

zk::Result<void> run_txn(zk::Client& client, const znodes::Arguments& arguments);
zk::Result<void> run_cp(zk::Client& client, const znodes::Arguments& arguments);
zk::Result<void> run_mv(zk::Client& client, const znodes::Arguments& arguments);
zk::Result<void> run_edit(zk::Client& client, const znodes::Arguments& arguments);

}  // namespace quorate::cli::edits
