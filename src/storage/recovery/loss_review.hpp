#pragma once

// A recorded loss is a diagnosis, which a read error or a late mount may have made wrong. These functions judge the
// old files again. They change nothing on the disk.

#include <cstdint>
#include <optional>

#include "storage/recovery/recovery.hpp"
#include "storage/recovery/salvage.hpp"

namespace quorate::storage {

// The log's last entry before the damage struck, if that is certain. `end` is that of the newest segment, `sequence`.
[[nodiscard]] std::optional<raft::LogId> find_last(const std::optional<LogMark>& mark, const Salvage::End& end,
                                                   std::uint64_t sequence);

struct FoundEnd {
  raft::LogId ceiling;
  bool may_lack_last = false;  // R-123 applies to what follows it.
};

// The exact ceiling of a loss that has only a term, if the old log's end can be read now. `loss` is the recorded one,
// or the one that this start is about to record.
Result<std::optional<FoundEnd>> review_loss(const DataDirectory& directory, const StoredLoss& loss,
                                            const Recovery& recovery);

// For the offline tools: continues the log in `recovery` with the entries that an unfinished repair has set aside, as
// far as they verify and follow it. A start leaves that to the Raft core, and cannot open the log from this result.
Result<void> add_salvaged_entries(const DataDirectory& directory, Recovery& recovery);

// Whether a start would now find more than `last`, or the end of the old log. Ask before a loss is made final.
Result<bool> would_find_more(const DataDirectory& directory, Recovery recovery, raft::LogId last);

}  // namespace quorate::storage
