#pragma once

// What is left of a damaged log: the entries of all records that verify, wherever they stand, and how far the log went
// . Private to this module.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/evidence.hpp"

namespace quorate::storage {

// Reads segments in the order of their numbers. An entry is the same in every log that holds its term and index, so a
// record may come from any segment of this server, and no order can make a run wrong.
class Salvage {
 public:
  // The end of the segment that was read last.
  struct End {
    bool is_whole = false;            // Its generation is known, and the file is as long as it was made.
    std::uint64_t offset = 0;         // Behind the last valid record.
    std::optional<raft::LogId> last;  // The log's last entry there, if the records tell.
    Remains remains{};                // What follows that record, or the mark if that is later.
    bool has_zeroed_mark = false;     // The last block that the mark covers is unwritten.
  };

  // Entries up to `after` are not kept.
  Salvage(const DataDirectory& directory, std::optional<LogMark> mark, Index after)
      : directory_(directory), mark_(mark), after_(after) {}

  // A file that is missing counts as empty, and so does one in `salvage` that the device cannot open. Other errors are
  // returned, except for those of single blocks.
  Result<void> read(const std::string& folder, std::uint64_t sequence);
  // Whether a record or a segment has not continued the one before it. A segment that restarts the log need not.
  [[nodiscard]] bool has_hole() const { return has_hole_; }
  [[nodiscard]] const End& end() const { return end_; }
  [[nodiscard]] const raft::HardState& hard_state() const { return hard_state_; }  // The newest that any record has.
  [[nodiscard]] std::vector<raft::SalvagedRun> take_runs();

 private:
  [[nodiscard]] std::optional<std::uint64_t> find_generation(SegmentReader& segment, std::uint64_t sequence);
  void read_records(SegmentReader& segment, std::uint64_t sequence, std::uint64_t generation);
  void take(const formats::DecodedRecord& record);
  void add(std::vector<raft::Entry>& batch, std::optional<raft::LogId> follows);
  void close_run();

  const DataDirectory& directory_;
  std::optional<LogMark> mark_;
  Index after_;
  std::vector<raft::SalvagedRun> runs_;
  // The run that is being read.
  std::vector<raft::Entry> entries_;
  std::optional<Term> previous_term_;
  Index commit_{};
  std::uint64_t chain_ = 0;  // The checksum of the record before.
  raft::HardState hard_state_;
  End end_;
  bool has_hole_ = false;
};

// The numbers of the segments in this folder, ascending.
[[nodiscard]] Result<std::vector<std::uint64_t>> list_segments(const DataDirectory& directory,
                                                               const std::string& folder);

struct OldSegment {
  std::uint64_t sequence = 0;
  std::string folder;
};
// The segments before the cut of this loss, ascending, whether or not they have been moved to `salvage` yet. Those of
// an earlier loss that was accepted are left out.
[[nodiscard]] Result<std::vector<OldSegment>> list_old_segments(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
