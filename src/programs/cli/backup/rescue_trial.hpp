#pragma once

// A rescue applies the log, so an entry that aborts the servers may abort the rescue too.

#include "zookeeper/recovery/rescue.hpp"

namespace quorate::cli {

// Returns the entry that the rescue has to leave out together with all later ones, or 0. The entry at which the
// directory's server has aborted is returned only if a dry run in a child process aborts as well, so an outdated record
// of an abort loses no write. Call this function before the process starts a thread.
[[nodiscard]] Result<Index> find_fatal_entry(const recovery::Environment& environment, recovery::RescueOptions options);

}  // namespace quorate::cli
