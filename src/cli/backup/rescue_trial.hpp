#pragma once

// A rescue applies the log, so an entry that aborts the servers may abort it too.

#include "recovery/rescue.hpp"

namespace quorate::cli {

// Returns the entry that the rescue has to leave out together with all later ones, or 0. That is the entry at which the
// directory's server has aborted, but only if a dry run in a child process aborts as well. So an outdated record costs
// no write. Call it before the process starts a thread.
[[nodiscard]] Result<Index> find_fatal_entry(const recovery::Environment& environment, recovery::RescueOptions options);

}  // namespace quorate::cli
