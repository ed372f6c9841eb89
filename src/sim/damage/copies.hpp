#pragma once

// Finds the good copies on a damaged disk by the checksums alone, without the code that repairs a server from them.

#include <set>

#include "formats/entry/content_format.hpp"
#include "raft/common/types.hpp"
#include "sim/kernel/disk.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::sim {

struct Copies {
  Index snapshot{};  // The newest one that verifies.
  std::set<raft::LogId> entries;
};

// Adds those of the disk, whose process has ended. `with_salvage`: a repair is under way, so that folder counts too.
void add_copies(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths, bool with_salvage,
                Copies& copies);

// The highest entry that the disk's log may have held. It is beyond all entries if damage has hidden the log's end.
[[nodiscard]] raft::LogId find_reach(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths);

}  // namespace quorate::sim
