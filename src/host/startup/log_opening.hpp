#pragma once

// The stage of a start that continues the log, and cuts damage out of it first where the other servers can repair that
//

#include <memory>
#include <optional>

#include "host/disk/storage_options.hpp"
#include "host/startup/start_options.hpp"
#include "storage/recovery/log_cut.hpp"

namespace quorate::host {

// Empty if the recovery may start as it is, or cannot be repaired. `has_others`: the server is not standalone.
[[nodiscard]] Result<std::optional<storage::LogCut>> plan_repair(const storage::DataDirectory& directory,
                                                                 const storage::Recovery& recovery, bool has_others);

// Opens the log after the cut, if there is one. A loss of this or an earlier start goes into `recovery`. The start
// has begun. Errors: the disk's.
[[nodiscard]] Result<std::unique_ptr<storage::Wal>> open_log(const StartOptions& options,
                                                             storage::DataDirectory& directory,
                                                             std::optional<storage::LogCut> cut,
                                                             storage::Recovery& recovery);

// Makes sure that a member's bootstrap record stands in two files before it serves. The scrubber repeats what fails.
// `has_run`: an earlier start should have left both.
void mend_founding(const Logger& logger, const storage::DataDirectory& directory, bool has_run, RepairStats& stats);

// What the running server has to know of the damage and the snapshots, after open_log().
[[nodiscard]] StartFindings find_at_start(storage::DataDirectory& directory, const storage::Recovery& recovery,
                                          WallTime now);

}  // namespace quorate::host
