#pragma once

// Applies MembershipManager::awaited_voters() at a start, and remembers the operator's --found, which overrides it
//

#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

// Whether this server must not serve until a majority of the listed voters has joined it. `current` is the newest
// configuration in its log. A --found holds for later starts too, until the cluster has another voter, the listed
// voters change, or the directory is copied. Errors: those of writing the directory.
[[nodiscard]] Result<bool> must_await_voters(const StartOptions& options, const storage::DataDirectory& directory,
                                             const raft::Configuration& current);

}  // namespace quorate::host
