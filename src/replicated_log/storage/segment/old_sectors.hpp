#pragma once

// A start tells a torn write from damage by finding a sector that was never written. In a new segment such a
// sector is blank. Filling a recycled segment with zeros would double the bytes that the log writes, so it keeps its
// old contents, and gets a table with a fingerprint of each sector instead (docs/internals/formats/log.md).

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "replicated_log/storage/disk.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

inline constexpr std::size_t sector_bytes = 512;  // The unit that a disk writes as a whole or not at all.

// Returns the size of a segment or spare file without its table, given the size of the whole file.
[[nodiscard]] std::uint64_t bytes_before_table(std::uint64_t file_bytes);

// Durably writes the table for the first `bytes` of the file, unless the table is up to date or those bytes are zeros.
// Returns false if the file cannot be read or the table does not fit on the disk. The caller must then zero the file.
[[nodiscard]] Result<bool> record_old_sectors(File& file, std::uint64_t bytes);

// Overwrites with zeros each sector of `contents` that has not changed since the table was written. `contents` is a
// copy of the file from `offset`, a multiple of sector_bytes. Without a readable table it changes nothing.
[[nodiscard]] Result<void> blank_old_sectors(File& file, std::uint64_t offset, std::span<char> contents);
// Does the same with a table in memory. `table` begins with the fingerprint of the first sector of `contents`.
void blank_old_sectors(ByteView table, std::span<char> contents);

// Returns the table of a file whose contents have `bytes`, or an empty one if there is none or it is unreadable.
[[nodiscard]] std::string read_old_sectors(File& file, std::uint64_t bytes);

// How many sectors of a record look unwritten. A client's value may look so on purpose, so the writer stores the counts
// with the record.
struct UnwrittenCounts {
  static constexpr std::size_t stored_bytes = 16;

  std::uint32_t blank = 0;
  std::uint32_t old = 0;  // These are not blank, but match the table.

  // Counts the whole sectors of `contents`, which lies at `offset` in the file of `table`.
  [[nodiscard]] static UnwrittenCounts count(ByteView contents, ByteView table = {}, std::uint64_t offset = 0);
  // The stored form is bound to the checksum at the start of `record`. Any other bytes decode as zeros.
  [[nodiscard]] std::string encode(ByteView record) const;
  [[nodiscard]] static UnwrittenCounts decode(ByteView stored, ByteView record);
};

// Returns whether a record's own padding has room for its counts. Otherwise an empty record carries them.
[[nodiscard]] bool has_room_for_counts(std::size_t payload_bytes);

}  // namespace quorate::storage
