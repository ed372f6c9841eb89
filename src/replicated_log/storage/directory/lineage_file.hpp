#pragma once

// The lineage of the entries that snapshots have replaced. It has a file of its own, which 0.5.0 ignores.
// The times of its leaderships are in a second file, because 0.6.0 would take a longer first one for damaged.

#include <cstddef>

#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::storage {

inline constexpr const char* lineage_file_name = "lineage";
inline constexpr const char* lineage_times_file_name = "lineage-times";
// The ancestry of the data that a directory was restored from.
inline constexpr const char* origin_lineage_file_name = "restored-lineage";
inline constexpr std::size_t lineage_file_bytes_max = 32U << 10;

// Returns an empty lineage if the file is missing, unreadable, or left over from other data.
[[nodiscard]] formats::Lineage read_lineage(const DataDirectory& directory);
// Any thread may call it. The errors are those of write_whole_file().
Result<void> write_lineage(const DataDirectory& directory, const formats::Lineage& lineage);

}  // namespace quorate::storage
