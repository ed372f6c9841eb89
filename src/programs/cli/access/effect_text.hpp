#pragma once

#include "programs/cli/reports/api.hpp"
#include "zookeeper/tree/common/access_rule.hpp"

namespace quorate::cli::grants {

// Prints the clients that lose access by `change`, and writes warnings to standard error. `effect` is the server's
// answer from before the change.
void report_effect(const reports::Json& effect, const tree::AccessChange& change, bool is_dry_run, bool lists_clients);

}  // namespace quorate::cli::grants
