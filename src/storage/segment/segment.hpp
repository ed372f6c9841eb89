#pragma once

// Segments of the log as files: their names, how they are made, and how records are laid into them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/disk/log_format.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/file_names.hpp"

namespace quorate::storage {

// The size of a segment that is created while a flush waits for it, or while space is short.
inline constexpr std::uint64_t small_segment_bytes = 4U << 20;

// A segment that is not written any more.
struct Segment {
  std::uint64_t sequence = 0;
  Index first_index{};  // It and later segments hold this entry and those after it.
  std::uint64_t file_bytes = 0;
  bool is_damaged = false;  // Its file is never used again.
};

// A prewritten file that waits to become a segment.
struct Spare {
  std::string path;
  std::uint64_t bytes = 0;
};

[[nodiscard]] std::string segment_path(const DataDirectory& directory, std::uint64_t sequence);

// A place in the log: segment in the high half, offset in the low one, so that positions compare in log order.
[[nodiscard]] constexpr std::uint64_t log_position(std::uint64_t sequence, std::uint64_t offset) {
  return sequence << 32 | offset;
}
[[nodiscard]] constexpr std::uint64_t segment_of(std::uint64_t position) {
  return position >> 32;
}
[[nodiscard]] constexpr std::uint64_t offset_of(std::uint64_t position) {
  return position & UINT32_MAX;
}

// What was written into the newest segment is on disk when it returns: the others are synced before they are closed.
// From any thread. refused: it cannot be opened; any other error is a failed sync, and final.
Result<void> sync_newest_segment(const DataDirectory& directory);

// Makes a file of zeros, durable under `path` in the log directory when it returns. no_space leaves nothing behind.
Result<void> prewrite(DataDirectory& directory, const std::string& path, std::uint64_t bytes);
// Like prewrite(), but first checks that `left_free` bytes will remain. A failed attempt would fill the disk for a
// moment, which could make other writes fail.
Result<void> prewrite_if_free(DataDirectory& directory, const Spare& spare, std::uint64_t left_free);
// Adds so many zeros to such a file, durably. no_space leaves it as it was.
Result<void> lengthen(DataDirectory& directory, const Spare& spare, std::uint64_t bytes);
// Overwrites a spare with zeros, durably, unless it is blank. Its beginning tells, because that is cleared last. After
// an error it must not become a segment, because its old records would look like damage after a crash.
Result<void> clear_spare(DataDirectory& directory, const Spare& spare);
// The same, but it keeps the old contents if it can record them as such (old_sectors.hpp). The file must then keep its
// length until it is a segment.
Result<void> recycle_spare(DataDirectory& directory, const Spare& spare);

// The open end of the log: where the next record goes and what it must say.
struct SegmentWriter {
  std::unique_ptr<File> file;
  std::string path;
  std::uint64_t sequence = 0;
  Index first_index{};
  std::uint64_t generation = 0;
  std::uint64_t bytes = 0;           // Of the file.
  std::uint64_t offset = 0;          // Where the next record goes.
  std::uint64_t chain = 0;           // Checksum of the record before.
  std::uint64_t last_record = 0;     // Position of the newest record.
  std::uint64_t synced_through = 0;  // Position of the newest record that is known durable.
  raft::HardState hard_state;
  Index last_index{};    // Of all that was written.
  Index synced_index{};  // Of all that is known durable: bounds the commit hint.
  Index commit_hint{};

  [[nodiscard]] std::uint64_t room() const { return bytes - offset; }
  // Appends the encoded record to `buffer`, to be written at the offset that stood before.
  // `follows` is the position before its first entry, or the log's last one if it has none.
  void lay(std::string& buffer, ByteView payload, std::optional<raft::LogId> follows = {});
  void mark_synced();
};

// Starts the next segment in the file at `spare`: header, then the given records, then its name, each durable before
// the next. `previous` is where the log stands; the result is open and continues it. no_space: nothing changed
// but the spare's content.
struct NewSegment {
  std::uint64_t sequence = 0;
  std::uint64_t generation = 0;
  Index first_index{};
  std::span<const std::string> payloads;  // Written before the segment gets its name.
  // The log is in service. The next flush records the segment in the identity file if there is no space for that now.
  bool is_in_service = false;
  std::function<void()> on_sync = {};  // Called after each fsync, if set.
};
Result<SegmentWriter> begin_segment(DataDirectory& directory, const Spare& spare, const NewSegment& segment,
                                    const SegmentWriter& previous);

}  // namespace quorate::storage
