#include "support/base/long_checksum.hpp"

#include <cstddef>
#include <xxhash.h>

// The library has this function only if it was built for x86 with run-time dispatch, as Debian's is. Otherwise it is
// null. NOLINTNEXTLINE(readability-identifier-naming): the library chose the name.
extern "C" [[gnu::weak]] XXH64_hash_t XXH3_64bits_withSeed_dispatch(const void* input, std::size_t length,
                                                                    XXH64_hash_t seed);

namespace quorate {

std::uint64_t long_checksum(ByteView bytes, std::uint64_t seed) {
  if (XXH3_64bits_withSeed_dispatch != nullptr) {
    return XXH3_64bits_withSeed_dispatch(bytes.data(), bytes.size(), seed);
  }
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace quorate
