#pragma once

// Salvage collects the entries of all valid records in a damaged log, including those after the damage, and finds how
// far the log went.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/opening/evidence.hpp"

namespace quorate::storage {

// Call read() for the segments in ascending order. The result consists of runs of consecutive entries. A term and an
// index identify an entry in any log, so the runs are correct whichever of this server's segments they come from.
class Salvage {
 public:
  // The end of the segment that was read last.
  struct End {
    bool is_whole = false;            // The segment's generation is known, and its file has not been truncated.
    std::uint64_t offset = 0;         // The offset after the last valid record.
    std::optional<raft::LogId> last;  // The log's last entry at `offset`, if the records show it.
    Remains remains{};                // The bytes at `offset`, or at LogMark::end if that is later.
    bool has_zeroed_mark = false;     // The block before LogMark::end looks unwritten, although it was flushed.
  };

  // Entries up to `after` are not kept.
  Salvage(const DataDirectory& directory, std::optional<LogMark> mark, Index after)
      : directory_(directory), mark_(mark), after_(after) {}

  // Reads one segment, and skips its unreadable blocks. A missing file counts as empty, and so does a file in `salvage`
  // that the device fails to open. All other errors are returned.
  Result<void> read(const std::string& folder, std::uint64_t sequence);
  // Whether records or segments are missing among those read. A segment that restarts the log does not count as a hole.
  [[nodiscard]] bool has_hole() const { return has_hole_; }
  [[nodiscard]] const End& end() const { return end_; }
  // The newest term and vote in the segments that were read.
  [[nodiscard]] const raft::HardState& hard_state() const { return hard_state_; }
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
  std::uint64_t chain_ = 0;  // The checksum of the previous record.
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
// Lists the segments before `loss.first_segment` in ascending order, whether or not they have been moved to `salvage`
// yet. Segments of an earlier, accepted loss are left out.
[[nodiscard]] Result<std::vector<OldSegment>> list_old_segments(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
