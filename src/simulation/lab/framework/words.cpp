#include "simulation/lab/framework/words.hpp"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <optional>
#include <span>

#include "support/base/text.hpp"

namespace quorate::lab {
namespace {

// Parses a decimal such as "1.5" and multiplies it by `unit`, a power of ten. Returns nothing unless the result is
// whole.
std::optional<std::int64_t> scaled_decimal(std::string_view word, std::int64_t unit) {
  const std::size_t dot = std::min(word.find('.'), word.size());
  const auto whole = parse_number<std::uint32_t>(word.substr(0, dot));
  if (!whole || dot + 1 == word.size()) {
    return std::nullopt;
  }
  std::int64_t value = *whole * unit;
  for (const char digit : word.substr(std::min(dot + 1, word.size()))) {
    unit /= 10;
    if (digit < '0' || digit > '9' || (unit == 0 && digit != '0')) {
      return std::nullopt;
    }
    value += (digit - '0') * unit;
  }
  return value;
}

bool has_digit_at(std::string_view text, std::size_t at) {
  return at < text.size() && text[at] >= '0' && text[at] <= '9';
}

}  // namespace

Words split_words(std::string_view line) {
  Words words;
  constexpr std::string_view blanks = " \t\r\n";
  for (std::size_t at = line.find_first_not_of(blanks); at != std::string_view::npos;) {
    const std::size_t end = line.find_first_of(blanks, at);
    words.emplace_back(line.substr(at, end - at));
    at = line.find_first_not_of(blanks, end);
  }
  return words;
}

Words split_at(std::string_view text, char separator) {
  const std::vector<std::string_view> parts = split(text, separator);
  return {parts.begin(), parts.end()};
}

std::string join(const Words& words, std::size_t from, std::string_view separator) {
  return fmt::format("{}", fmt::join(std::span(words).subspan(std::min(from, words.size())), separator));
}

std::string wrap_words(const std::string& head, const std::string& text) {
  return wrap_line(head + join(split_words(text)), 100, head.size());
}

std::string server_name(std::uint64_t id) {
  return with_server_names(std::to_string(id));
}

std::string with_server_names(std::string_view numbers) {
  std::string names;
  for (std::size_t at = 0; at < numbers.size(); ++at) {
    if (has_digit_at(numbers, at) && (at == 0 || !has_digit_at(numbers, at - 1))) {
      names += 'S';
    }
    names += numbers[at];
  }
  return names;
}

std::string with_server_numbers(std::string_view text) {
  std::string numbers;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool begins_word = at == 0 || std::isalnum(static_cast<unsigned char>(text[at - 1])) == 0;
    const bool begins_name = begins_word && (text[at] == 'S' || text[at] == 'A') && has_digit_at(text, at + 1);
    if (!begins_name) {
      numbers += text[at];
    }
  }
  return numbers;
}

Result<std::int64_t> parse_in_range(std::string_view word, std::int64_t low, std::int64_t high) {
  const auto number = parse_number<std::int64_t>(word);
  if (!number || *number < low || *number > high) {
    return invalid(fmt::format("'{}' is not a number from {} to {}", word, low, high));
  }
  return *number;
}

Result<std::uint64_t> parse_seed(std::string_view word) {
  const auto seed = parse_number<std::uint64_t>(word);
  if (!seed) {
    return invalid(fmt::format("'{}' is not a seed: a number from 0 to {}", word, UINT64_MAX));
  }
  return *seed;
}

Result<Time> parse_duration(std::string_view word) {
  std::optional<Time> duration;
  if (word == "0") {
    duration = 0;
  } else if (word.ends_with("us") || word.ends_with("ms")) {
    duration = scaled_decimal(word.substr(0, word.size() - 2), word.ends_with("us") ? 1 : ms(1));
  } else if (word.ends_with('s')) {
    duration = scaled_decimal(word.substr(0, word.size() - 1), seconds(1));
  }
  if (!duration || *duration > time_max) {
    return invalid(fmt::format("'{}' is not a duration such as 250us, 20ms or 1.5s, of at most {}", word,
                               format_duration(time_max)));
  }
  return *duration;
}

Result<std::int64_t> parse_quantity(std::string_view word) {
  return word.ends_with('s') ? parse_duration(word) : parse_in_range(word, INT64_MIN, INT64_MAX);
}

Result<std::int64_t> parse_probability(std::string_view word) {
  const auto ppm = scaled_decimal(word, 1'000'000);
  if (!ppm || *ppm > 1'000'000) {
    return invalid(fmt::format("'{}' is not a probability from 0 to 1 with at most six decimals, such as 0.2", word));
  }
  return *ppm;
}

std::string format_duration(Time duration) {
  if (duration < 0) {
    return "-" + format_duration(-duration);
  }
  const bool is_long = duration >= seconds(1);
  const Time unit = is_long ? seconds(1) : ms(1);
  std::string text = fmt::format("{}.{:0{}}", duration / unit, duration % unit, is_long ? 6 : 3);
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') {
    text.pop_back();
  }
  return text + (is_long ? "s" : "ms");
}

std::unexpected<Error> invalid(std::string message) {
  return failure(ErrorCode::invalid, std::move(message));
}

}  // namespace quorate::lab
