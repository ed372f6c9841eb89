#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace quorate::tree {

// Returns how many creates a counter stands for. A negative counter has wrapped at 32 bits.
[[nodiscard]] constexpr std::uint64_t creates_of(std::int64_t counter) {
  return counter < 0 ? static_cast<std::uint32_t>(counter) : static_cast<std::uint64_t>(counter);
}

// How far the sequence numbers of a tree go.
enum class SequenceRange : std::uint8_t {
  narrow,      // 31 bits, because the feature level is below formats::self_widening_level (S-254).
  ten_digits,  // A counter is widened at the end of its 31 bits, and the numbers end before an eleventh digit (S-253).
  unlimited,   // The operator has asked for wideSequenceCounters (S-250).
};

// A znode whose counter of created children nears a point at which some of its clients cannot go on (S-240).
struct HighCounter {
  enum class Stage : std::uint8_t { low, high, critical, passed };

  static constexpr std::uint64_t warning_from = 1U << 30;
  static constexpr std::uint64_t critical_from = 2'000'000'000;
  static constexpr std::uint64_t wrapped_from = 1U << 31;
  // A narrow counter is guarded before the log (S-254), so this leaves numbers for the creates that are under way. It
  // is above the point at which Quorate's recipes give up and reset the counter (T-08).
  static constexpr std::uint64_t narrow_refused_from = wrapped_from - (1U << 19);
  static constexpr std::uint64_t wide_warning_from = 9'000'000'000;
  static constexpr std::uint64_t wide_critical_from = 9'850'000'000;
  static constexpr std::uint64_t eleven_digits_from = 10'000'000'000;
  static constexpr std::size_t listed_max = 16;

  std::string path;
  std::uint64_t creates = 0;  // See creates_of().
  bool is_visible = false;    // Whether the requester may list all of the znode's ancestors.
  SequenceRange range = SequenceRange::narrow;

  // Returns Stage::low for a counter that is not worth a warning.
  [[nodiscard]] static constexpr Stage stage_of(std::uint64_t count, SequenceRange within) {
    const bool is_narrow = within == SequenceRange::narrow;
    if (count >= (is_narrow ? narrow_refused_from : eleven_digits_from)) {
      return Stage::passed;
    }
    if (count >= (is_narrow ? critical_from : wide_critical_from)) {
      return Stage::critical;
    }
    // Clients that parse only 32 bits fail once a counter is widened, so their operator is told shortly before.
    const bool widens_soon = within == SequenceRange::ten_digits && count >= critical_from && count < wrapped_from;
    return widens_soon || count >= (is_narrow ? warning_from : wide_warning_from) ? Stage::high : Stage::low;
  }
  [[nodiscard]] Stage stage() const { return stage_of(creates, range); }
};

}  // namespace quorate::tree
