#pragma once

// XXH3, 64 bits, seeded: the checksum of log records, snapshot blocks and frames, and the tree's keyed hash.
// Measured equal to CRC32C at 128 B and nearly three times as fast at 1 KiB (docs/performance.md); the seed is what
// lets a recycled segment's former life never verify (design chapter 8).

#include <cstddef>
#include <cstdint>

#include "base/bytes.hpp"

namespace quorate {

[[nodiscard]] std::uint64_t checksum(ByteView bytes, std::uint64_t seed = 0);

// For tables whose keys clients choose, with a secret seed. Beyond 240 bytes XXH3 adds pieces up, and texts can be made
// whose sums are equal under many seeds: so no piece is longer than that.
[[nodiscard]] inline std::uint64_t keyed_hash(ByteView text, std::uint64_t secret) {
  constexpr std::size_t piece_bytes = 240;
  for (; text.size() > piece_bytes; text.remove_prefix(piece_bytes)) {
    secret = checksum(text.substr(0, piece_bytes), secret);
  }
  return checksum(text, secret);
}

}  // namespace quorate
