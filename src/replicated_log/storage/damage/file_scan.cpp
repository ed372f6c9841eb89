#include "replicated_log/storage/damage/file_scan.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/snapshot/install.hpp"

namespace quorate::storage {

namespace {

constexpr std::size_t read_bytes = 1U << 20;

}  // namespace

std::uint64_t FileScan::step(std::uint64_t bytes_max, std::vector<BadFile>& found) {
  if (!snapshots_) {
    list(found);
  }
  std::uint64_t bytes = 0;
  while (bytes < bytes_max && !is_done()) {
    if (!snapshots_->empty()) {
      bytes += step_snapshot(found);
    } else {
      bytes += sequence_ <= log_.last ? step_segment(found) : step_attachment();
    }
  }
  return bytes;
}

void FileScan::list(std::vector<BadFile>& found) {
  Result<std::vector<SnapshotFile>> files = list_snapshots(directory_);
  if (files && raw(newest_snapshot_) != 0 && std::ranges::count(*files, newest_snapshot_, &SnapshotFile::index) == 0) {
    found.push_back({.snapshot = newest_snapshot_,
                     .fault = snapshot_path(directory_, newest_snapshot_) + ": the file is gone",
                     .is_gone = true});
  }
  if (!files) {
    obstacle_ = files.error();
  }
  snapshots_ = std::move(files).value_or(std::vector<SnapshotFile>{});
}

Result<std::uint64_t> FileScan::read_snapshot(const SnapshotFile& file) {
  if (!snapshot_) {
    Result<SnapshotScan> opened = scan_snapshot(directory_, file, true);
    if (!opened) {
      return std::unexpected(opened.error());
    }
    snapshot_ = std::move(*opened);
  }
  return snapshot_();
}

std::uint64_t FileScan::step_snapshot(std::vector<BadFile>& found) {
  const SnapshotFile& file = snapshots_->back();
  const Result<std::uint64_t> bytes = read_snapshot(file);
  if (bytes && *bytes > 0) {
    return *bytes;
  }
  if (!bytes && is_environmental(bytes.error())) {
    obstacle_ = bytes.error();
  } else if (!bytes && is_damage(bytes.error()) && directory_.disk().exists(file.path).value_or(false)) {
    found.push_back({.snapshot = file.index, .fault = bytes.error().message});
  }
  snapshot_ = nullptr;
  snapshots_->pop_back();
  return formats::log_block_bytes;
}

std::uint64_t FileScan::step_attachment() {
  const Result<std::uint64_t> bytes = attachments_.step();
  if (!bytes) {
    obstacle_ = bytes.error();
  }
  return std::max<std::uint64_t>(bytes.value_or(0), formats::log_block_bytes);
}

Result<FileScan::OpenSegment> FileScan::open_segment(std::uint64_t sequence, std::size_t chunk_bytes) const {
  const std::string path = segment_path(directory_, sequence);
  Result<SegmentReader> reader = SegmentReader::open(directory_.disk(), path, chunk_bytes, true);
  if (!reader) {
    const bool is_gone = reader.error().code == ErrorCode::not_found;
    return is_gone ? failure(ErrorCode::corrupt, path + ": the file is gone") : std::unexpected(reader.error());
  }
  const Result<formats::SegmentHeader> header =
      formats::decode_segment_header(reader->view(0, formats::log_block_bytes));
  if (!reader->access()) {
    return std::unexpected(reader->access().error());
  }
  if (!header || header->sequence != sequence || header->incarnation != directory_.identity().incarnation_high) {
    return failure(ErrorCode::corrupt, path + ": the header is damaged");
  }
  if (sequence == log_.last && reader->bytes() < header->file_bytes) {
    return failure(ErrorCode::corrupt, path + ": the file was truncated");
  }
  return OpenSegment{.reader = std::move(*reader), .generation = header->generation, .chain = header->chain};
}

// Checks the next record. A closed segment ends with the record whose checksum is in the next segment's header.
std::uint64_t FileScan::step_segment(std::vector<BadFile>& found) {
  const bool is_open = sequence_ == log_.last;
  if (!segment_) {
    Result<OpenSegment> opened =
        open_segment(sequence_, is_open ? std::min<std::uint64_t>(read_bytes, log_.end) : read_bytes);
    if (!opened) {
      if (is_damage(opened.error())) {
        found.push_back({.segment = sequence_, .fault = opened.error().message});
      } else {
        obstacle_ = opened.error();
      }
      ++sequence_;
      return formats::log_block_bytes;
    }
    segment_.emplace(std::move(*opened));
    if (const auto following =
            is_open ? failure(ErrorCode::not_found, "") : open_segment(sequence_ + 1, formats::log_block_bytes)) {
      segment_->last_chain = following->chain;
    }
  }
  OpenSegment& segment = *segment_;
  if (is_open ? segment.offset < log_.end : segment.chain != segment.last_chain) {
    const std::optional<formats::DecodedRecord> record = segment.reader.record(segment.offset, segment.generation);
    if (record && record->header.chain == segment.chain) {
      segment.chain = record->checksum;
      segment.offset += record->bytes;
      return record->bytes;
    }
    if (!segment.reader.access()) {
      obstacle_ = segment.reader.access().error();
    } else if ((is_open || segment.last_chain) && segment.reader.is_in_place()) {
      const std::string& error = segment.reader.read_error();
      found.push_back({.segment = sequence_,
                       .fault = fmt::format("{} at offset {}: {}", segment.reader.path(), segment.offset,
                                            error.empty() ? "a flushed record fails its checksum" : error)});
    }
  }
  segment_.reset();
  ++sequence_;
  return formats::log_block_bytes;
}

}  // namespace quorate::storage
