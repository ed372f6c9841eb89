#pragma once

// A trial start is a run as a standalone server in which nobody has written, as when a package starts the service
// before it is configured.

#include "replicated_log/storage/opening/inspect.hpp"

namespace quorate::storage {

// Whether the directory is intact, began empty as a standalone server, and has held nothing but sessions. The log must
// have been read. As in any start, a torn last write is no damage.
[[nodiscard]] bool is_trial(const DataDirectory& directory, const Inspection& inspection);

// Durably empties such a directory. After a crash, it is either empty or still a trial. Afterwards, `directory` must be
// opened again.
Result<void> end_trial(DataDirectory& directory);

}  // namespace quorate::storage
