#pragma once

#include <cstdint>

#include "support/base/bytes.hpp"

namespace quorate::formats {

// SipHash-2-4. Unlike checksum(), it reveals nothing about its key or its input, so its results may be shown to
// clients.
[[nodiscard]] std::uint64_t siphash(ByteView text, std::uint64_t key_low, std::uint64_t key_high);

}  // namespace quorate::formats
