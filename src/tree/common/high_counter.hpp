#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace quorate::tree {

// A znode whose counter of created children has used half of its positive range (S-240). The counter numbers the
// sequential children. After 2^31 - 1 the numbers are negative, and recipes that sort by them go wrong.
struct HighCounter {
  static constexpr std::uint32_t warning_from = 1U << 30;
  static constexpr std::uint32_t critical_from = 2'000'000'000;
  static constexpr std::uint32_t wrapped_from = 1U << 31;
  static constexpr std::size_t listed_max = 16;

  std::string path;
  std::uint32_t creates = 0;  // The counter as an unsigned number, so that it keeps rising when it wraps.
  bool is_visible = false;    // Whether the requester may list all of the znode's ancestors.
};

}  // namespace quorate::tree
