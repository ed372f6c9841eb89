#pragma once

// Stores a copy of the cluster's time corrections beside the journal's files. A running server has them in its
// replicated state. A restore needs the copy to interpret the journal's times, because its backup may predate a
// correction (H-408).

#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"
#include "zookeeper/journal/journal.hpp"
#include "zookeeper/tree/common/time_corrections.hpp"

namespace quorate::journal {

// Replaces the file atomically. The journal's directory must exist.
Result<void> write_corrections(storage::Disk& disk, const JournalConfig& journal,
                               const tree::TimeCorrections& corrections);

// Returns no corrections if the file does not exist. Fails with `corrupt` or a disk error.
Result<tree::TimeCorrections> read_corrections(storage::Disk& disk, const JournalConfig& journal);

}  // namespace quorate::journal
