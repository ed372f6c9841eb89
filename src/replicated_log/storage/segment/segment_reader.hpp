#pragma once

// SegmentReader reads the records of one segment file through a buffer, for recovery, for scrubbing and for lagging
// followers. It is private to the storage module.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

class SegmentReader {
 public:
  // Each read fetches `chunk_bytes`, or more for a longer record. Keep it small enough that the data is still in the
  // CPU cache when it is checked and copied.
  static Result<SegmentReader> open(Disk& disk, std::string path, std::size_t chunk_bytes, bool is_uncached = false);

  // Returns at least `bytes` bytes from `offset` on, or fewer at the end of the file. The view is valid until the next
  // call. An unreadable block is filled with 0xFF, so it looks like any other damage (F-304).
  ByteView view(std::uint64_t offset, std::size_t bytes);
  // Returns a copy of the given range, with zeros in the sectors that have not changed since the segment was recycled.
  std::string written(std::uint64_t offset, std::size_t bytes);
  // Returns the record at `offset`, which is valid until the next call. Returns nothing if its checksum, its generation
  // or its stored position is wrong.
  std::optional<formats::DecodedRecord> record(std::uint64_t offset, std::uint64_t generation);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // The file's size, without the table of old sectors.
  // The error of the first block that could not be read; empty if there was none.
  [[nodiscard]] const std::string& read_error() const { return read_error_; }
  // Holds an error if a read has failed for an environmental reason. The returned bytes then prove nothing.
  [[nodiscard]] const Result<void>& access() const { return access_; }
  // Whether path() still refers to the open file.
  [[nodiscard]] bool is_in_place() const { return file_->is_at(path_).value_or(true); }

 private:
  SegmentReader(std::string path, std::unique_ptr<File> file, std::uint64_t bytes, std::size_t chunk_bytes,
                bool is_uncached)
      : path_(std::move(path)),
        file_(std::move(file)),
        is_uncached_(is_uncached),
        bytes_(bytes),
        chunk_bytes_(chunk_bytes) {}
  void read_on(std::uint64_t end);
  std::size_t read(std::uint64_t offset, std::span<char> into);

  std::string path_;
  std::unique_ptr<File> file_;
  bool is_uncached_;
  std::string read_error_;
  Result<void> access_;
  std::uint64_t bytes_;
  std::size_t chunk_bytes_;
  std::string buffer_;
  std::uint64_t buffer_start_ = 0;
};

}  // namespace quorate::storage
