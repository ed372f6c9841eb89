#pragma once

// Times, and the words that scenario files and command-line flags are made of.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace quorate::lab {

// Microseconds: a duration, or a moment counted from the start of the run.
using Time = std::int64_t;

constexpr Time ms(std::int64_t count) {
  return count * 1000;
}
constexpr Time seconds(std::int64_t count) {
  return count * 1'000'000;
}
// No run is longer, and no duration in a scenario.
inline constexpr Time time_max = seconds(3600);

using Words = std::vector<std::string>;

// Splits at spaces and tabs.
[[nodiscard]] Words split_words(std::string_view line);
// Splits at every separator and keeps empty parts.
[[nodiscard]] Words split_at(std::string_view text, char separator);
// The words from position `from` on.
[[nodiscard]] std::string join(const Words& words, std::size_t from = 0, std::string_view separator = " ");
// `text` after `head`, in whole lines of 100 columns. Further lines begin below the first word of `text`.
[[nodiscard]] std::string wrap_words(const std::string& head, const std::string& text);

// The errors quote the word and say what was expected.
[[nodiscard]] Result<std::int64_t> parse_in_range(std::string_view word, std::int64_t low, std::int64_t high);
[[nodiscard]] Result<std::uint64_t> parse_seed(std::string_view word);
// "250us", "20ms", "1.5s" or "0"; at most time_max.
[[nodiscard]] Result<Time> parse_duration(std::string_view word);
// A duration if the word ends in "s", and otherwise any integer.
[[nodiscard]] Result<std::int64_t> parse_quantity(std::string_view word);
// "0.2", from 0 to 1, in parts per million.
[[nodiscard]] Result<std::int64_t> parse_probability(std::string_view word);
// Exact, and in the form that parse_duration() reads.
[[nodiscard]] std::string format_duration(Time duration);

// An error in a scenario or a flag.
[[nodiscard]] std::unexpected<Error> invalid(std::string message);

}  // namespace quorate::lab
