#pragma once

#include <cstdint>

namespace quorate::host {

// Returns 64 random bits from the operating system.
std::uint64_t true_random();

}  // namespace quorate::host
