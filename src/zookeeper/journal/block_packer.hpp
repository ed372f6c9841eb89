#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "support/base/bytes.hpp"

namespace quorate::journal {

// BlockPacker decides which blocks of the journal are compressed, and how hard.
//
// A calm server compresses all but tiny blocks. On a busy one, small changes are limited by the processor, and are
// written as they are. Large changes are limited by the disk, so they get the fastest compression. It stores only once
// what an old and a new value have in common, and every block can still be read without any other.
class BlockPacker {
 public:
  // A server is busy while it records more than `calm_bytes_a_ms` on average.
  explicit BlockPacker(std::uint64_t calm_bytes_a_ms) : calm_bytes_a_ms_(calm_bytes_a_ms) {}

  // Returns the packed body, or nothing if it is to be stored as it is. `passed_ms` is the log time since the last
  // block.
  [[nodiscard]] std::optional<std::string> pack(ByteView body, std::int64_t passed_ms);
  // Returns whether the server was busy at the latest block.
  [[nodiscard]] bool is_busy() const { return is_busy_; }

 private:
  std::uint64_t calm_bytes_a_ms_;
  std::uint64_t recent_bytes_ = 0;  // A leaky bucket, which drains at `calm_bytes_a_ms_`.
  bool is_busy_ = false;
};

}  // namespace quorate::journal
