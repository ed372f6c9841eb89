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

// Plans the cut of a damaged log, which apply.hpp carries out. Returns nothing if the server may have lost a vote, if
// its log and its snapshot are of two histories, or if the intact entries are too large to be rewritten.
[[nodiscard]] Result<std::optional<LogCut>> plan_cut(const DataDirectory& directory, const Recovery& recovery);

// Returns the recorded loss, with the entries beyond the commit hint that the old segments still hold.
Result<raft::Loss> read_loss(const DataDirectory& directory, const Recovery& recovery);

// Whether an operator has accepted this very loss.
[[nodiscard]] bool is_accepted(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
