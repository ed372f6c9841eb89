#pragma once

// Builds the command lines that the commands `history` and `undo` suggest to the user.

#include <optional>
#include <string>

#include "programs/cli/connect/cluster_target.hpp"
#include "zookeeper/history/undo/scope.hpp"

namespace quorate::cli {

// Returns a shell command that undoes `scope` on the cluster of `connection`. Login flags are left out.
[[nodiscard]] std::string undo_command(const history::UndoScope& scope, const ConnectionOptions& connection);

// The same for the command that lists all changes of an entry.
[[nodiscard]] std::string open_command(const history::UndoScope& entry, const ConnectionOptions& connection);

// Reads the --session of such a command. Without the flag, the session is unknown. Error: bad_arguments.
[[nodiscard]] zk::Result<history::Session> session_flag(const std::optional<std::string>& text);

// If the user gave login or TLS flags, prints a reminder on stderr to add them to the printed command.
void remind_of_login(std::string_view command, const ConnectionOptions& connection);

}  // namespace quorate::cli
