#pragma once

// FileScan rereads the snapshots and the log of a running server once, in slices and past the page cache, and reports
// the files that a start would find damaged. It changes nothing. One thread at a time may use it, and the
// server may remove or recycle the files meanwhile, so its owner has to check that a reported file is still in use.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "storage/damage/attachment_scan.hpp"
#include "storage/log/wal.hpp"
#include "storage/segment/segment_reader.hpp"
#include "storage/snapshot/snapshots.hpp"

namespace quorate::storage {

struct BadFile {
  std::uint64_t segment = 0;  // Its number; 0 for a snapshot.
  Index snapshot{};
  std::string fault;  // It names the path.
  bool is_gone = false;
};

class FileScan {
 public:
  // `newest_snapshot` has to be among the files, unless it is 0.
  FileScan(DataDirectory& directory, const Wal::Extent& log, Index newest_snapshot)
      : directory_(directory),
        log_(log),
        newest_snapshot_(newest_snapshot),
        attachments_(directory),
        sequence_(log.first) {}

  // Reads about `bytes_max` more, and returns how many bytes that were.
  std::uint64_t step(std::uint64_t bytes_max, std::vector<BadFile>& found);
  [[nodiscard]] bool is_done() const {
    return snapshots_ && snapshots_->empty() && sequence_ > log_.last && attachments_.is_done();
  }
  // The latest error of the environment that made it skip a file.
  [[nodiscard]] const std::optional<Error>& obstacle() const { return obstacle_; }

 private:
  struct OpenSegment {
    SegmentReader reader;
    std::uint64_t generation = 0;
    std::uint64_t chain = 0;
    std::uint64_t offset = formats::log_block_bytes;
    std::optional<std::uint64_t> last_chain{};  // The next segment's header names it.
  };

  void list(std::vector<BadFile>& found);
  std::uint64_t step_snapshot(std::vector<BadFile>& found);
  [[nodiscard]] Result<OpenSegment> open_segment(std::uint64_t sequence, std::size_t chunk_bytes) const;
  std::uint64_t step_attachment();
  std::uint64_t step_segment(std::vector<BadFile>& found);

  DataDirectory& directory_;
  Wal::Extent log_;
  Index newest_snapshot_;
  std::optional<std::vector<SnapshotFile>> snapshots_;  // Those that are left; the last one is being read.
  SnapshotScan snapshot_;
  AttachmentScan attachments_;
  std::uint64_t sequence_;
  std::optional<OpenSegment> segment_;
  std::optional<Error> obstacle_;
};

}  // namespace quorate::storage
