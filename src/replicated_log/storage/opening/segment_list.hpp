#pragma once

// SegmentList holds the headers of all segment files, in the order of their numbers, and finds the segments that
// continue a snapshot.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/opening/damage.hpp"

namespace quorate::storage {

struct SegmentFile {
  std::uint64_t sequence = 0;
  std::string path;
  std::uint64_t bytes = 0;
  // Exactly one of these two is set.
  std::optional<formats::SegmentHeader> header{};
  std::optional<Fault> fault{};

  // Whether this segment restarts the log after a snapshot, instead of continuing the previous segment.
  [[nodiscard]] bool restarts_log() const { return header && header->chain == 0 && raw(header->first_index) > 1; }
};

// The last entry of the snapshot that was loaded. All fields are zero if there is no snapshot.
struct SnapshotPoint {
  raft::LogId id;
  WallTime time{};  // No later entry may have an earlier time.
  // The snapshot was being installed. A log that lacks its last entry is then obsolete, and not damaged.
  bool is_installing = false;

  friend bool operator==(const SnapshotPoint&, const SnapshotPoint&) = default;
};

class SegmentList {
 public:
  // It fails if a file cannot be opened, and with ErrorCode::unsupported if a newer version wrote a header.
  static Result<SegmentList> read(const DataDirectory& directory);

  [[nodiscard]] const std::vector<SegmentFile>& files() const { return files_; }
  // The highest start counter in a valid header.
  [[nodiscard]] std::uint64_t starts() const { return starts_; }
  [[nodiscard]] bool has_unreadable() const { return has_unreadable_; }

  // The following methods take and return positions in files().

  // Returns the newest segment that begins at or before the first entry after the snapshot, if there is one.
  [[nodiscard]] std::optional<std::size_t> first_needed(const SnapshotPoint& snapshot) const;
  // Returns the end of the run of consecutively numbered segments that begins at `start`.
  [[nodiscard]] std::size_t end_of_run(std::size_t start) const;
  // Estimates how many entries after `snapshot` the segments in [start, stop) hold.
  [[nodiscard]] std::size_t expected_entries(std::size_t start, std::size_t stop, Index snapshot) const;

 private:
  Result<void> add(const DataDirectory& directory, std::uint64_t sequence);

  std::vector<SegmentFile> files_;
  std::uint64_t starts_ = 0;
  bool has_unreadable_ = false;
};

}  // namespace quorate::storage
