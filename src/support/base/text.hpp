#pragma once

// Small operations on text. They know only ASCII and ignore the locale. A view that they return points into their
// argument.

#include <charconv>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

// Returns nullopt unless all of `text` is a number that fits. A plus sign, white space and "0x" are not accepted.
template <std::integral Number>
[[nodiscard]] std::optional<Number> parse_number(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// Removes the characters in `blanks` from both ends.
[[nodiscard]] std::string_view trimmed(std::string_view text, std::string_view blanks);
// Removes spaces and the control characters below the space from both ends, as Java's trim() does.
[[nodiscard]] std::string_view trimmed(std::string_view text);

// Removes the first field and its separator from `rest`, and returns the field. It does not allocate.
std::string_view take_field(std::string_view& rest, char separator);
// All fields, including the empty ones, so that there is always one more than there are separators.
[[nodiscard]] std::vector<std::string_view> split(std::string_view text, char separator);
[[nodiscard]] std::vector<std::string_view> split_nonempty(std::string_view text, char separator);
// The rest of the first line that starts with `key`; empty if there is none.
[[nodiscard]] std::string_view value_after(std::string_view lines, std::string_view key);
// Appends `item`, after a separator unless the list is still empty.
void append_item(std::string& list, std::string_view item, std::string_view separator = ", ");

// Breaks `line` at spaces into lines of at most `columns` bytes, each with a line feed. The first `indent` bytes are
// not broken, and later lines begin with as many spaces. A word that is too long stays whole.
[[nodiscard]] std::string wrap_line(std::string_view line, std::size_t columns, std::size_t indent);

[[nodiscard]] std::string lower(std::string_view text);
[[nodiscard]] std::string upper(std::string_view text);

// The fewest insertions, deletions and replacements that turn one text into the other (Levenshtein's distance). With
// `counts_swaps_once`, exchanging two neighbours is one step too (the optimal string alignment distance).
[[nodiscard]] std::size_t edit_distance(std::string_view from, std::string_view to, bool counts_swaps_once);

// A session id or a zxid as ZooKeeper shows it: "0x1f".
[[nodiscard]] std::string hex_id(std::int64_t id);
// Returns the number as exactly sixteen hexadecimal digits.
[[nodiscard]] std::string hex_digits(std::uint64_t number);
// Two lower-case digits for each byte.
[[nodiscard]] std::string bytes_to_hex(std::string_view bytes);
// Returns nullopt unless `hex` is an even number of hexadecimal digits, in either case.
[[nodiscard]] std::optional<std::string> hex_to_bytes(std::string_view hex);
// Replaces each "%XX" by its byte, and in a query a plus sign by a space. Returns false if an escape is malformed.
[[nodiscard]] bool percent_decode(std::string_view text, bool is_query, std::string& into);

// An IPv6 address in brackets, and any other host as it is.
[[nodiscard]] std::string with_brackets(std::string_view host);
// "host:2181" or "[::1]:2181".
[[nodiscard]] std::string host_and_port(std::string_view host, std::uint16_t port);
// "/a" and "b" give "/a/b", and "/" and "b" give "/b".
[[nodiscard]] std::string child_path(std::string_view parent, std::string_view name);

}  // namespace quorate
