#pragma once

// One segment's file, read forward a record at a time: for a start that reads the log back, and for followers that lag.
// Private to this room.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "formats/disk/log_format.hpp"
#include "formats/entry/content_format.hpp"
#include "storage/disk.hpp"

namespace quorate::storage {

class SegmentReader {
 public:
  // Reads `chunk_bytes` at once while no record is known to be longer: little enough to be met in the processor's
  // caches again when it is checked and copied.
  static Result<SegmentReader> open(Disk& disk, std::string path, std::size_t chunk_bytes, bool is_uncached = false);

  // What stands at `offset`, `bytes` of it at least; fewer at the end of the file. Valid until the next call.
  // A block that the disk does not give back is damage like any other (F-304), and reads as bytes of 0xFF.
  ByteView view(std::uint64_t offset, std::size_t bytes);
  // A copy of exactly that part, in which the sectors that a recycled segment has kept from its last use are zeros.
  std::string written(std::uint64_t offset, std::size_t bytes);
  // The record at `offset`; nullopt: none that checks under `generation` and knows its place. Valid until the next
  // call.
  std::optional<formats::DecodedRecord> record(std::uint64_t offset, std::uint64_t generation);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // Without a table of old sectors.
  // The error of the first block that could not be read; empty if there was none.
  [[nodiscard]] const std::string& read_error() const { return read_error_; }
  // An error if the environment has refused a read. Nothing may then be concluded from what was read.
  [[nodiscard]] const Result<void>& access() const { return access_; }
  // Whether the file still has its name.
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
