#pragma once

#include <cstdint>

namespace quorate::node {

// Returns whether a disk that needs `own_us` for a flush is clearly slower than one that needs `other_us`.
// Equal disks differ by less than this factor, and a flush below the minimum is not worth a warning or an election.
[[nodiscard]] constexpr bool is_clearly_slower(std::int64_t own_us, std::int64_t other_us) {
  constexpr std::int64_t slow_us_min = 20'000;
  constexpr std::int64_t factor = 4;
  return own_us >= slow_us_min && own_us / factor >= other_us;
}

}  // namespace quorate::node
