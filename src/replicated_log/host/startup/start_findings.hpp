#pragma once

// Collects the results of a start that the running server needs: the known snapshots, and the damage for the metrics.

#include "replicated_log/host/common/logger.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/storage/opening/recovery.hpp"

namespace quorate::host {

// Call this after the log has been opened.
[[nodiscard]] StartFindings find_at_start(storage::DataDirectory& directory, const storage::Recovery& recovery,
                                          WallTime now);

// Makes sure that a member has two copies of its bootstrap record before it serves. After a failure, the scrubber tries
// again. A missing copy counts as damage only if the server `has_run` before.
void mend_founding(const Logger& logger, const storage::DataDirectory& directory, bool has_run, RepairStats& stats);

// Logs it if the file system has no creation times, by which a copy of the directory is recognized (F-706).
void warn_of_missing_birth(const Logger& logger, const storage::DataDirectory& directory, bool has_peers);

}  // namespace quorate::host
