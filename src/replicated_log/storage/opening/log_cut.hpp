#pragma once

// Plans how a cluster member continues with a damaged log, which is called a cut. The member records how far
// the log went, and begins a new log with the entries before the damage. The old segments move to the folder `salvage`,
// from which the repair can recover entries after the damage. A crash at any point leaves the old log or the new one,
// and the same loss.

#include <optional>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/opening/recovery.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct LogCut {
  StoredLoss loss;
  raft::HardState hard_state;
  bool has_torn_tail = false;  // A torn write follows `loss.ceiling`, and may have been acknowledged.
};

// Plans the cut of a damaged log, which open_log() carries out. Returns nothing if the server may have lost a vote, if
// its log contradicts its snapshot, or if the intact entries are too large to be rewritten.
[[nodiscard]] Result<std::optional<LogCut>> plan_cut(const DataDirectory& directory, const Recovery& recovery);

// Returns the recorded loss, with the entries beyond the commit hint that the old segments still hold.
Result<raft::Loss> read_loss(const DataDirectory& directory, const Recovery& recovery);

// Whether an operator has accepted this loss, and not just an earlier one.
[[nodiscard]] bool is_accepted(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
