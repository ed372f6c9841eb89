#pragma once

// `quorate restore --to`: moves the state of a backup to another point, by a copy of its cluster's journal (H-507).

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "replica/common/replica_types.hpp"
#include "storage/disk.hpp"

namespace quorate::server {

struct PointInTime {
  std::string journal{};               // A directory with the files of dataDir/history.
  std::optional<std::int64_t> zxid{};  // Empty: the last transaction at or before `time_ms`.
  std::int64_t time_ms = 0;
};

// Returns the zxid that the znodes of `backup` are at afterwards. Its own zxid becomes the highest in either input, so
// that none is used again. The journal is only read. Errors: refused (the journal is another cluster's, lacks some of
// the changes, or ends before the point), corrupt.
Result<std::int64_t> move_to_point(storage::Disk& disk, replica::Restored& backup, const PointInTime& point);

}  // namespace quorate::server
