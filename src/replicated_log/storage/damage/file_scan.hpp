#pragma once

// FileScan rereads the snapshots and the log of a running server once, and reports the files that a start would find
// damaged. It reads in slices, bypasses the page cache and changes nothing. One thread at a time may use it.
//
// The server may remove or recycle files during the scan, so the caller must check that a reported file is still in
// use.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/storage/damage/attachment_scan.hpp"
#include "replicated_log/storage/log/wal.hpp"
#include "replicated_log/storage/segment/segment_reader.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"

namespace quorate::storage {

struct BadFile {
  std::uint64_t segment = 0;  // The segment's number, or 0 if the file is a snapshot.
  Index snapshot{};
  std::string fault;  // A description of the damage, including the path.
  bool is_gone = false;
};

class FileScan {
 public:
  // The scan reports the snapshot at `newest_snapshot` if its file is missing. Pass 0 if there is no snapshot.
  FileScan(DataDirectory& directory, const Wal::Extent& log, Index newest_snapshot)
      : directory_(directory),
        log_(log),
        newest_snapshot_(newest_snapshot),
        attachments_(directory),
        sequence_(log.first) {}

  // Reads about `bytes_max` more bytes, and adds damaged files to `found`. Returns the number of bytes read.
  std::uint64_t step(std::uint64_t bytes_max, std::vector<BadFile>& found);
  [[nodiscard]] bool is_done() const {
    return snapshots_ && snapshots_->empty() && sequence_ > log_.last && attachments_.is_done();
  }
  // The latest environmental error that made the scan skip a file.
  [[nodiscard]] const std::optional<Error>& obstacle() const { return obstacle_; }

 private:
  struct OpenSegment {
    SegmentReader reader;
    std::uint64_t generation = 0;
    std::uint64_t chain = 0;
    std::uint64_t offset = formats::log_block_bytes;
    std::optional<std::uint64_t> last_chain{};  // The last record's checksum, from the next segment's header.
  };

  void list(std::vector<BadFile>& found);
  Result<std::uint64_t> read_snapshot(const SnapshotFile& file);
  std::uint64_t step_snapshot(std::vector<BadFile>& found);
  [[nodiscard]] Result<OpenSegment> open_segment(std::uint64_t sequence, std::size_t chunk_bytes) const;
  std::uint64_t step_attachment();
  std::uint64_t step_segment(std::vector<BadFile>& found);

  DataDirectory& directory_;
  Wal::Extent log_;
  Index newest_snapshot_;
  // The snapshots that remain to be checked. The last element is being read.
  std::optional<std::vector<SnapshotFile>> snapshots_;
  SnapshotScan snapshot_;
  AttachmentScan attachments_;
  std::uint64_t sequence_;
  std::optional<OpenSegment> segment_;
  std::optional<Error> obstacle_;
};

}  // namespace quorate::storage
