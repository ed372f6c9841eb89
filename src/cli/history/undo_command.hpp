#pragma once

// Builds the `quorate undo` command lines that the commands `history` and `undo` suggest to the user.

#include <string>

#include "cli/connect/cluster_target.hpp"
#include "history/undo/scope.hpp"

namespace quorate::cli {

// Returns a shell command that undoes `scope` on the cluster of `connection`. Login flags are left out.
[[nodiscard]] std::string undo_command(const history::UndoScope& scope, const ConnectionOptions& connection);

// If the user gave login or TLS flags, prints a reminder on stderr to add them to the printed command.
void remind_of_login(std::string_view command, const ConnectionOptions& connection);

}  // namespace quorate::cli
