#pragma once

// The lab's time type, and the parsing of words in scenario files and command-line flags.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::lab {

// Microseconds: a duration, or a moment counted from the start of the run.
using Time = std::int64_t;

constexpr Time ms(std::int64_t count) {
  return count * 1000;
}
constexpr Time seconds(std::int64_t count) {
  return count * 1'000'000;
}
// The limit for the length of a run, and for any duration in a scenario.
inline constexpr Time time_max = seconds(3600);

using Words = std::vector<std::string>;

// Splits at spaces and tabs.
[[nodiscard]] Words split_words(std::string_view line);
// Splits at every separator and keeps empty parts.
[[nodiscard]] Words split_at(std::string_view text, char separator);
// Joins the words from position `from` on.
[[nodiscard]] std::string join(const Words& words, std::size_t from = 0, std::string_view separator = " ");
// Appends `text` to `head`, wrapped at 100 columns. Continuation lines are indented by the width of `head`.
[[nodiscard]] std::string wrap_words(const std::string& head, const std::string& text);

// What the lab calls the server with this number, such as "S1". A bare number could also be a term or an index.
[[nodiscard]] std::string server_name(std::uint64_t id);
// Turns every number in a list of servers into a name: "1,2+3" becomes "S1,S2+S3".
[[nodiscard]] std::string with_server_names(std::string_view numbers);
// The reverse, for any text. It also turns "A1", which is what scenarios and traces may call a Paxos server, into "1".
[[nodiscard]] std::string with_server_numbers(std::string_view text);

// The errors quote the word and say what was expected.
[[nodiscard]] Result<std::int64_t> parse_in_range(std::string_view word, std::int64_t low, std::int64_t high);
[[nodiscard]] Result<std::uint64_t> parse_seed(std::string_view word);
// Parses "250us", "20ms", "1.5s" or "0". The limit is time_max.
[[nodiscard]] Result<Time> parse_duration(std::string_view word);
// A duration if the word ends in "s", and otherwise any integer.
[[nodiscard]] Result<std::int64_t> parse_quantity(std::string_view word);
// Parses a probability from 0 to 1, such as "0.2", and returns it in parts per million.
[[nodiscard]] Result<std::int64_t> parse_probability(std::string_view word);
// Formats a duration without rounding, in the form that parse_duration() reads.
[[nodiscard]] std::string format_duration(Time duration);

// An error in a scenario or a flag.
[[nodiscard]] std::unexpected<Error> invalid(std::string message);

}  // namespace quorate::lab
