#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace quorate::tree {

// Returns how many creates a counter stands for. A negative counter has wrapped at 32 bits.
[[nodiscard]] constexpr std::uint64_t creates_of(std::int64_t counter) {
  return counter < 0 ? static_cast<std::uint32_t>(counter) : static_cast<std::uint64_t>(counter);
}

// A znode whose counter of created children nears the point where recipes that sort its sequential children go wrong
// (S-240). After 2^31 - 1 the numbers are negative. Wide counters go on, but get an eleventh digit at 10^10.
struct HighCounter {
  enum class Stage : std::uint8_t { low, high, critical, passed };

  static constexpr std::uint64_t warning_from = 1U << 30;
  static constexpr std::uint64_t critical_from = 2'000'000'000;
  static constexpr std::uint64_t wrapped_from = 1U << 31;
  static constexpr std::uint64_t wide_warning_from = 9'000'000'000;
  static constexpr std::uint64_t wide_critical_from = 9'850'000'000;
  static constexpr std::uint64_t eleven_digits_from = 10'000'000'000;
  static constexpr std::size_t listed_max = 16;

  std::string path;
  std::uint64_t creates = 0;  // See creates_of().
  bool is_visible = false;    // Whether the requester may list all of the znode's ancestors.
  bool is_wide = false;

  [[nodiscard]] Stage stage() const {
    if (creates >= (is_wide ? eleven_digits_from : wrapped_from)) {
      return Stage::passed;
    }
    return creates >= (is_wide ? wide_critical_from : critical_from) ? Stage::critical : Stage::high;
  }
};

}  // namespace quorate::tree
