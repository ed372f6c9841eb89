#pragma once

// Finds the intact entries and snapshots on a damaged disk. It relies only on checksums, not on the repair code.

#include <set>

#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::sim {

struct Copies {
  Index snapshot{};  // The index of the newest intact snapshot.
  std::set<raft::LogId> entries;
};

// Adds the disk's intact entries and snapshots to `copies`. No process may be using the disk. Set `with_salvage` during
// a repair, to search the salvage folder too.
void add_copies(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths, bool with_salvage,
                Copies& copies);

// Returns whether the newest segment's header is damaged, so that entries which are appended to it cannot be read back.
[[nodiscard]] bool has_bad_open_segment(Disk& disk, const storage::Paths& paths);

// Returns an upper bound for the log's last entry before the damage. If the disk gives no bound, returns the maximum
// id.
[[nodiscard]] raft::LogId find_reach(const formats::ContentFormat& format, Disk& disk, const storage::Paths& paths);

}  // namespace quorate::sim
