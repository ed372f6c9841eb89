#pragma once

#include <cstdint>

namespace quorate::server {

// 64 bits from the operating system's source.
std::uint64_t true_random();

}  // namespace quorate::server
