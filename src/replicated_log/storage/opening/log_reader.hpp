#pragma once

// Reads the log that follows a snapshot, and notes where it is damaged. It changes nothing on disk.

#include "replicated_log/storage/opening/recovery.hpp"
#include "replicated_log/storage/opening/segment_list.hpp"

namespace quorate::storage {

// Damage is part of the result. The errors are those of recover().
Result<LogContents> read_log(DataDirectory& directory, const SnapshotPoint& snapshot, const RecoverOptions& options);

}  // namespace quorate::storage
