#pragma once

// A start may have recorded a loss only because of a temporary read error, or a volume that was not mounted yet. These
// functions check the old files again. They change nothing on disk.

#include <cstdint>
#include <optional>

#include "replicated_log/storage/opening/recovery.hpp"
#include "replicated_log/storage/opening/salvage.hpp"

namespace quorate::storage {

// Returns the last entry that the log had before it was damaged, or nothing if that is uncertain. `sequence` is the
// number of the newest segment, and `end` describes that segment's end.
[[nodiscard]] std::optional<raft::LogId> find_last(const std::optional<LogMark>& mark, const Salvage::End& end,
                                                   std::uint64_t sequence);

struct FoundEnd {
  raft::LogId ceiling;
  bool may_lack_last = false;  // A write after `ceiling` may have been acknowledged and lost.
};

// If only the term of `loss.ceiling` is known, this tries again to read the old log's end, and returns it on success.
// `loss` is the recorded loss, or the one that this start is about to record.
Result<std::optional<FoundEnd>> review_loss(const DataDirectory& directory, const StoredLoss& loss,
                                            const Recovery& recovery);

// Extends the log in `recovery` with entries from the old segments of an unfinished repair, as far as they are valid
// and continue it. Only offline tools may use this, because the result cannot be passed to Wal::open(). A start leaves
// these entries to the Raft core.
Result<void> add_salvaged_entries(const DataDirectory& directory, Recovery& recovery);

// Whether a start would now recover more: entries after `last`, a snapshot that was set aside, or the old log's exact
// end. Call it before a loss is made final.
Result<bool> would_find_more(const DataDirectory& directory, Recovery recovery, raft::LogId last);

}  // namespace quorate::storage
