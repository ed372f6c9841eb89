#pragma once

// Retention keeps the list of closed segments, and decides which of them may be recycled.
//
// Invariants: segments are released oldest first, so the log never has a gap. A segment that is being read, and every
// later one, is kept.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "replicated_log/storage/log/log_map.hpp"
#include "replicated_log/storage/segment/segment.hpp"

namespace quorate::storage {

class Retention {
 public:
  Retention(LogMap& map, const std::vector<Segment>& closed, const std::vector<Segment>& voided);

  void add(const Segment& closed) { closed_.push_back(closed); }
  // Truncates the newest closed segment durably, if it is longer than `bytes`. Errors are those of the disk.
  Result<void> truncate_newest(DataDirectory& directory, std::uint64_t bytes);
  // Marks all closed segments as obsolete, because an installed snapshot has replaced them.
  void void_all();
  // The entries before `index` are no longer needed.
  void release(Index index);

  void begin_read(std::uint64_t sequence) { being_read_.push_back(sequence); }
  void end_read(std::uint64_t sequence);

  // Returns the segments that can be recycled now, oldest first, and removes their entries from the map. `open_first`
  // is the first index of the open segment. Without it, the newest closed segment is kept.
  [[nodiscard]] std::vector<Segment> take_released(std::optional<Index> open_first);
  // Forgets the segments before `sequence`, once their files are gone.
  void forget_before(std::uint64_t sequence);

  // Returns the number of the oldest segment that holds a needed entry.
  [[nodiscard]] std::uint64_t oldest_needed(const Segment& open) const;
  // See Wal::condemn().
  Index condemn(std::uint64_t sequence, const Segment& open);

  [[nodiscard]] std::size_t closed_count() const { return closed_.size(); }
  [[nodiscard]] std::size_t file_count() const { return closed_.size() + voided_.size(); }
  [[nodiscard]] std::uint64_t largest_bytes() const;
  [[nodiscard]] std::uint64_t closed_bytes() const;
  [[nodiscard]] std::uint64_t disk_bytes() const;

 private:
  LogMap& map_;
  std::deque<Segment> closed_;
  // The segments that an installed snapshot has replaced. They are older than all in `closed_`.
  std::vector<Segment> voided_;
  std::vector<std::uint64_t> being_read_;  // The oldest segment of each running read.
  Index release_before_{};
};

}  // namespace quorate::storage
