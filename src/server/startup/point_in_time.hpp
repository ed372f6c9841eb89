#pragma once

// `quorate restore --to` rolls a backup forward or back to another point in time, using a copy of its cluster's journal
// (H-507).

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "replica/common/replica_types.hpp"
#include "storage/disk.hpp"

namespace quorate::server {

struct PointInTime {
  std::string journal{};  // A directory with the files of dataDir/history.
  // The target. If it is empty, the target is the last transaction at or before `time_ms`.
  std::optional<std::int64_t> zxid{};
  std::int64_t time_ms = 0;
};

// Changes the znodes of `backup` to their state at `point`, and returns that point's zxid. The backup's last zxid
// becomes the highest one in the backup or the journal, so that no zxid is reused. The journal is only read. Errors:
// corrupt; refused if the journal belongs to another cluster, lacks changes, or ends before the point.
Result<std::int64_t> move_to_point(storage::Disk& disk, replica::Restored& backup, const PointInTime& point);

}  // namespace quorate::server
