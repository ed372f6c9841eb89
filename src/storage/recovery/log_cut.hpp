#pragma once

// How a cluster member goes on with a damaged log. It records how far the log went, begins a new log with the
// entries before the damage, and keeps the old segments in the folder `salvage`, where the Raft core's repair finds the
// entries behind the damage. A crash at any point leaves the old log or the new one, and the same loss.

#include <optional>

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/recovery.hpp"

namespace quorate::storage {

struct LogCut {
  StoredLoss loss;
  raft::HardState hard_state;
  bool has_torn_tail = false;  // Beyond the ceiling; R-123 applies to that.
};

// For a recovery that may not start. It changes nothing. Empty if this server cannot keep its identity: it may have
// lost a vote, its files are of two histories, or the log is too long to be rewritten.
[[nodiscard]] Result<std::optional<LogCut>> plan_cut(const DataDirectory& directory, const Recovery& recovery);

// These two take back what an earlier start has concluded. The start has begun, and the log is not open yet.
// Moves the snapshot that was loaded from the folder `salvage` to its former place.
Result<void> return_snapshot(DataDirectory& directory, Recovery& recovery);
// Makes the ceiling of the recorded loss exact, in `cut` if there is one. False: it was, or the old files do not tell.
Result<bool> revise_loss(DataDirectory& directory, std::optional<LogCut>& cut, Recovery& recovery);

// Records the loss, and changes `recovery` so that Wal::open() writes the new log. The start has begun.
Result<void> begin_cut(DataDirectory& directory, const LogCut& cut, Recovery& recovery);
// At any other start that finds a loss: keeps Wal::open() from discarding segments that are still to be moved.
void resume_cut(const DataDirectory& directory, Recovery& recovery);
// After Wal::open(), in both cases: moves the old segments and the damaged snapshots, and returns the loss with all
// entries that those segments hold beyond the committed ones.
Result<raft::Loss> finish_cut(DataDirectory& directory, const Recovery& recovery);
// The same loss, without changing anything.
Result<raft::Loss> read_loss(const DataDirectory& directory, const Recovery& recovery);

// The operator accepts the loss that is recorded now, whether or not the server is running. A later one is not covered.
Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss);
[[nodiscard]] bool is_accepted(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
