#pragma once

// `quorate restore --to` rolls a backup forward or back to another point in time, using a copy of its cluster's journal
// (H-507).

#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"
#include "zookeeper/recovery/environment.hpp"
#include "zookeeper/replica/common/replica_types.hpp"

namespace quorate::recovery {

struct PointInTime {
  std::string journal{};  // A directory with the files of dataDir/history.
  // The target. If it is empty, the target is the last transaction at or before `time_ms`.
  std::optional<std::int64_t> zxid{};
  std::int64_t time_ms = 0;
};

struct ReachedPoint {
  std::int64_t zxid = 0;
  std::string warnings{};  // Whole lines for the operator.
};

// Changes the znodes and the access rules of `backup` to their state at `point`. The backup's last zxid
// becomes the highest one in the backup or the journal, so that no zxid is reused. The journal is only read. Errors:
// corrupt; refused if the journal belongs to another cluster, lacks changes, or ends before the point.
Result<ReachedPoint> move_to_point(const Environment& environment, replica::Restored& backup, const PointInTime& point);

// Returns how far the journal of `directory` reaches without a gap. Its changes after `end` are read to make sure.
[[nodiscard]] formats::JournalReach read_journal_reach(const storage::DataDirectory& directory,
                                                       const formats::DataEnd& end);
// The same for the journal in `folder`.
[[nodiscard]] formats::JournalReach read_folder_reach(storage::Disk& disk, const std::string& folder,
                                                      paxos::ClusterId cluster, std::uint64_t after_zxid);

}  // namespace quorate::recovery
