#pragma once

// The undo commands that `history` and `undo` print.

#include <string>

#include "cli/connect/cluster_target.hpp"
#include "history/undo/scope.hpp"

namespace quorate::cli {

// A command that a shell can run as it is. It names the cluster as `connection` does, but has no login.
[[nodiscard]] std::string undo_command(const history::UndoScope& scope, const ConnectionOptions& connection);

// If the user has given flags that a printed command lacks, it says so on standard error.
void remind_of_login(std::string_view command, const ConnectionOptions& connection);

}  // namespace quorate::cli
