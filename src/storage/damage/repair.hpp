#pragma once

// `quorate repair` lets an operator truncate a damaged log after its last good entry. It is meant for a server that has
// no peers to recover from (R-116, design chapter 8). The removed data is kept in the folder `quarantine-<n>`.

#include <string>
#include <vector>

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::storage {

struct RepairReport {
  bool done = false;  // It is false after a dry run.
  std::string quarantine;
  std::string text;  // Tells the operator what was found, moved and lost.
};

// Repairs the directory, or only reports the plan if `act` is false. See verify() for `sink`. After a crash during the
// repair, a server still refuses the directory, and a second repair completes the work.
//
// It fails with ErrorCode::refused if nothing is wrong, if nothing usable is left, or if it would have to truncate the
// log of a cluster member. It also refuses if the whole log is missing, unless the operator has named the log's
// directory explicitly (`is_log_named`).
Result<RepairReport> repair(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool act, bool is_log_named = false,
                            const formats::SnapshotSink& sink = {}, NeedsSnapshot needs_snapshot = nullptr);

// Records that the operator accepts this loss, but no later one. The server may be running.
Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
