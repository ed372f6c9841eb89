#include "replicated_log/storage/segment/segment_reader.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <span>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/segment/old_sectors.hpp"

namespace quorate::storage {

Result<SegmentReader> SegmentReader::open(Disk& disk, std::string path, std::size_t chunk_bytes, bool is_uncached) {
  auto file = disk.open(path, Disk::Open::existing);
  if (!file) {
    return std::unexpected(file.error());
  }
  const auto bytes = (*file)->size();
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  return SegmentReader{std::move(path), std::move(*file), bytes_before_table(*bytes), chunk_bytes, is_uncached};
}

ByteView SegmentReader::view(std::uint64_t offset, std::size_t bytes) {
  offset = std::min(offset, bytes_);
  const std::uint64_t there = buffer_start_ + buffer_.size();
  const std::uint64_t needed = std::min(offset + bytes, bytes_);
  if (offset < buffer_start_ || needed > there) {
    const bool overlaps = offset >= buffer_start_ && offset < there;
    buffer_.erase(0, overlaps ? offset - buffer_start_ : buffer_.size());
    buffer_start_ = offset;
    read_on(std::min(std::max(needed, offset + chunk_bytes_), bytes_));
  }
  return ByteView{buffer_}.substr(offset - buffer_start_);
}

std::string SegmentReader::written(std::uint64_t offset, std::size_t bytes) {
  std::string contents(view(offset, bytes).substr(0, bytes));
  if (const Result<void> blanked = blank_old_sectors(*file_, offset, contents); !blanked) {
    access_ = blanked;
  }
  return contents;
}

// Extends the buffer up to the file offset `end`.
void SegmentReader::read_on(std::uint64_t end) {
  const std::size_t kept = buffer_.size();
  const std::size_t wanted = end - buffer_start_;
  // libstdc++ 12 hands the callback the grown capacity, not the size that was asked for.
  buffer_.resize_and_overwrite(wanted, [&](char* data, std::size_t /*size*/) {
    return kept + read(buffer_start_ + kept, std::span{data + kept, wanted - kept});
  });
}

std::size_t SegmentReader::read(std::uint64_t offset, std::span<char> into) {
  const auto read_part = [&](std::size_t from, std::size_t bytes) {
    const std::span<char> part = into.subspan(from, bytes);
    return is_uncached_ ? file_->read_uncached(offset + from, part) : file_->read(offset + from, part);
  };
  if (const Result<std::size_t> whole = read_part(0, into.size())) {
    return *whole;
  }
  for (std::size_t at = 0; at < into.size();) {
    const std::size_t bytes =
        std::min(into.size() - at, formats::log_block_bytes - (offset + at) % formats::log_block_bytes);
    const Result<std::size_t> got = read_part(at, bytes);
    if (got && *got < bytes) {
      return at + *got;
    }
    if (!got) {
      std::ranges::fill(into.subspan(at, bytes), '\xFF');
      if (!is_unreadable(got.error())) {
        access_ = std::unexpected(got.error());
      }
      if (read_error_.empty()) {
        read_error_ = fmt::format("the block at offset {} cannot be read: {}", offset + at, got.error().message);
      }
    }
    at += bytes;
  }
  return into.size();
}

std::optional<formats::DecodedRecord> SegmentReader::record(std::uint64_t offset, std::uint64_t generation) {
  ByteView bytes = view(offset, formats::log_block_bytes);
  const auto claim = formats::peek_record(bytes, generation);
  if (claim && claim->payload_bytes <= formats::record_payload_bytes_max) {
    bytes = view(offset, formats::record_bytes(claim->payload_bytes));
  }
  const auto record = formats::decode_record(bytes, generation);
  return record && record->header.position == offset ? record : std::nullopt;
}

}  // namespace quorate::storage
