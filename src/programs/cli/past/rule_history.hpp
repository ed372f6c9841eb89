#pragma once

#include <quorate/client.hpp>

#include "zookeeper/history/rule_changes.hpp"

namespace quorate::cli::past {

// Reads all changes of access rules that the connected server's history has. Errors: those of the connection;
// no_auth unless the client is an operator; system_error if the server keeps no such history.
[[nodiscard]] zk::Result<history::RuleChanges> read_rule_history(const zk::Client& session);

}  // namespace quorate::cli::past
