#pragma once

// Reading what users and servers hand to the client commands.

#include <charconv>
#include <concepts>
#include <cstddef>
#include <optional>
#include <quorate/error.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

// nullopt unless all of `text` is a number that fits.
template <std::integral Number>
[[nodiscard]] std::optional<Number> whole_number(std::string_view text, int base = 10) {
  Number number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

// The pieces of `text` between separators, without the empty ones.
[[nodiscard]] std::vector<std::string_view> pieces_of(std::string_view text, char separator);

// All of a file, or of standard input for "-". Errors: system_error, bad_arguments (more than `bytes_max`).
[[nodiscard]] zk::Result<std::string> read_input(const std::string& file, std::size_t bytes_max);

}  // namespace quorate::cli
