#pragma once

// The undo commands that `history` and `undo` print.

#include <string>

#include "cli/connect/cluster_target.hpp"
#include "history/undo/scope.hpp"

namespace quorate::cli {

// Returns a ready-to-run shell command. It names the same cluster as `connection`, but has no login flags.
[[nodiscard]] std::string undo_command(const history::UndoScope& scope, const ConnectionOptions& connection);

// If the user gave login or TLS flags, prints a reminder on stderr to add them to the printed command.
void remind_of_login(std::string_view command, const ConnectionOptions& connection);

}  // namespace quorate::cli
