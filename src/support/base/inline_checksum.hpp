#pragma once

// checksum() for the few callers that hash short texts for every write, where the call costs as much as the hash.

#define XXH_INLINE_ALL
#include <cstddef>
#include <cstdint>
#include <xxhash.h>

#include "support/base/checksum.hpp"

namespace quorate {

// The same value as checksum(). Texts of up to `InlineBytes` are hashed without a call.
template <std::size_t InlineBytes>
[[nodiscard]] std::uint64_t inline_checksum(ByteView bytes, std::uint64_t seed) {
  return bytes.size() <= InlineBytes ? XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed) : checksum(bytes, seed);
}

}  // namespace quorate
