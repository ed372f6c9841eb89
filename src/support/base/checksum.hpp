#pragma once

// XXH3, 64 bits, seeded: the checksum of log records, snapshot blocks and frames, and the tree's keyed hash.
// It is as fast as CRC32C at 128 B and nearly three times as fast at 1 KiB (docs/performance.md). The seed ensures that
// old records in a recycled log segment fail their checksums (design chapter 8).

#include <cstddef>
#include <cstdint>

#include "support/base/bytes.hpp"

namespace quorate {

[[nodiscard]] std::uint64_t checksum(ByteView bytes, std::uint64_t seed = 0);

// A hash with a secret seed, for tables whose keys clients choose. For inputs over 240 bytes, an attacker can construct
// XXH3 collisions that hold under many seeds. So a longer text is hashed in pieces of 240 bytes.
[[nodiscard]] inline std::uint64_t keyed_hash(ByteView text, std::uint64_t secret) {
  constexpr std::size_t piece_bytes = 240;
  for (; text.size() > piece_bytes; text.remove_prefix(piece_bytes)) {
    secret = checksum(text.substr(0, piece_bytes), secret);
  }
  return checksum(text, secret);
}

}  // namespace quorate
