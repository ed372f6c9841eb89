#pragma once

// A start tells a torn write from damage by finding a sector that was never written. In a new segment such a
// sector is blank. Filling a recycled segment with zeros would double the bytes that the log writes, so it keeps its
// old contents, and gets a table with a fingerprint of each sector instead (docs/internals/formats/log.md).

#include <cstddef>
#include <cstdint>
#include <span>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "storage/disk.hpp"

namespace quorate::storage {

inline constexpr std::size_t sector_bytes = 512;  // The unit that a disk writes as a whole or not at all.

// Returns how many bytes of a segment's or a spare's file come before the table. That is all of them if it has none.
[[nodiscard]] std::uint64_t bytes_before_table(std::uint64_t file_bytes);

// Makes the table describe the first `bytes` of the file as they are now, durably, unless it already does or they are
// blank. Returns false if the file cannot be read or the disk has no space for the table; then it must be zeroed.
[[nodiscard]] Result<bool> record_old_sectors(File& file, std::uint64_t bytes);

// Overwrites with zeros each sector of `contents` that has not changed since the table was written. `contents` is a
// copy of the file from `offset`, a multiple of sector_bytes. Without a readable table it changes nothing.
[[nodiscard]] Result<void> blank_old_sectors(File& file, std::uint64_t offset, std::span<char> contents);
// The same, with the part of the table that begins at the first sector of `contents`.
void blank_old_sectors(ByteView table, std::span<char> contents);

}  // namespace quorate::storage
