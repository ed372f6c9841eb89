#pragma once

// LogReplay rebuilds the Raft log from records whose checksums are valid, and checks that each one can follow those
// before it. It does no I/O.
//
// Invariants: it keeps only the entries after the snapshot. They are consecutive, their terms and times never decrease,
// and this version can apply them.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/storage/log/log_types.hpp"
#include "replicated_log/storage/opening/segment_list.hpp"
#include "support/base/bytes.hpp"

namespace quorate::storage {

class LogReplay {
 public:
  LogReplay(const DataDirectory& directory, const SnapshotPoint& snapshot)
      : directory_(directory), snapshot_(snapshot) {}

  // Forgets the log so far, and begins at this segment.
  void restart(const formats::SegmentHeader& first, std::size_t expected_entries);
  // Call this before the records of each segment.
  void enter_segment(const formats::SegmentHeader& header);
  // Adds the record, or returns what is wrong with it. Error: unsupported, if a newer version wrote it.
  Result<std::optional<Fault>> add(const SegmentFile& segment, std::uint64_t offset,
                                   const formats::DecodedRecord& record);
  // Notes that the records before this log_position() were flushed, as the LogMark shows.
  void prove_before(std::uint64_t end);

  // The checksum of the last record, which the next one has to repeat.
  [[nodiscard]] std::uint64_t chain() const { return chain_; }
  [[nodiscard]] Index last() const { return last_; }
  [[nodiscard]] Index commit_hint() const { return commit_hint_; }
  [[nodiscard]] const raft::HardState& hard_state() const { return hard_state_; }
  // Returns the record that contradicts the snapshot, unless a later one has replaced its entries.
  [[nodiscard]] const std::optional<Damage>& conflict() const { return other_history_ ? other_history_ : too_old_; }
  // Returns the end of the log, without the fields about segment files. `offset` is the end of the last record.
  [[nodiscard]] LogPosition position(std::uint64_t offset) const;
  [[nodiscard]] std::uint32_t feature_level() const;
  [[nodiscard]] std::vector<raft::Entry> take_entries() { return std::move(entries_); }

  // These three include the entries that were replaced, or were read before a restart().
  [[nodiscard]] Term highest_term() const { return highest_term_; }
  [[nodiscard]] Index highest_index() const { return highest_index_; }
  [[nodiscard]] std::uint64_t starts() const { return starts_; }

 private:
  // A record that is not yet proven to have been flushed.
  struct Unproven {
    std::uint64_t position = 0;
    std::uint64_t chain_before = 0;
    Index last_before{};
    Blob payload;
    std::vector<PlacedBatch> batches{};
  };
  // An entry that sets the feature level.
  struct Level {
    Index index{};
    std::uint32_t level = 0;
  };

  Result<std::optional<Fault>> add_batches(const SegmentFile& segment, Unproven& record);
  Result<std::optional<Fault>> add_entries(std::vector<raft::Entry>& batch);
  [[nodiscard]] std::optional<Fault> check_order(const raft::Entry& first) const;
  Result<void> check_contents(const raft::Entry& entry);
  void compare_with_snapshot(const SegmentFile& segment, std::uint64_t offset, const std::vector<raft::Entry>& batch);
  void prove_through(std::uint64_t position);

  const DataDirectory& directory_;
  const SnapshotPoint snapshot_;

  std::vector<raft::Entry> entries_;
  std::vector<Level> levels_;
  Index last_{};
  Term last_term_{};
  WallTime last_time_{};
  Index commit_hint_{};
  raft::HardState hard_state_;
  std::optional<Damage> other_history_;  // The entry at the snapshot's index has another term than the snapshot.
  std::optional<Damage> too_old_;        // The entry after the snapshot has an earlier term or time than the snapshot.

  std::uint64_t chain_ = 0;
  std::uint64_t synced_through_ = 0;
  std::vector<Unproven> unproven_;
  LogMap map_;  // Covers only the records that are known to have been flushed.

  Term highest_term_{};
  Index highest_index_{};
  std::uint64_t starts_ = 0;  // The highest start counter in this server's own commands.
};

}  // namespace quorate::storage
