#include "support/base/checksum.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "support/base/long_checksum.hpp"

namespace quorate {

std::uint64_t checksum(ByteView bytes, std::uint64_t seed) {
  constexpr std::size_t scalar_bytes_max = 240;  // XXH3 uses vector instructions only for longer inputs.
  return bytes.size() > scalar_bytes_max ? long_checksum(bytes, seed)
                                         : XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace quorate
