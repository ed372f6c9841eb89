#pragma once

#include <cstdint>

namespace quorate::host {

// 64 bits from the operating system's source.
std::uint64_t true_random();

}  // namespace quorate::host
