#pragma once

// The part of checksum() that gains from vector instructions.

#include <cstdint>

#include "support/base/bytes.hpp"

namespace quorate {

// The same value as checksum(), computed with the widest instructions that this processor has.
[[nodiscard]] std::uint64_t long_checksum(ByteView bytes, std::uint64_t seed);

}  // namespace quorate
