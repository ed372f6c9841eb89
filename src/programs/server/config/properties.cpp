#include "programs/server/config/properties.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include "support/base/text.hpp"
#include "support/base/text_encoding.hpp"

namespace quorate::server {

namespace {

constexpr bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\f';
}

std::string_view without_leading_blanks(std::string_view text) {
  while (!text.empty() && is_blank(text.front())) {
    text.remove_prefix(1);
  }
  return text;
}

bool continues(std::string_view line) {
  std::size_t backslashes = 0;
  while (backslashes < line.size() && line[line.size() - 1 - backslashes] == '\\') {
    ++backslashes;
  }
  return backslashes % 2 == 1;
}

// Splits text into physical lines, which end with \n, \r or \r\n.
class Lines {
 public:
  explicit Lines(std::string_view text) : rest_(text) {}

  bool take(std::string_view& line) {
    if (rest_.empty()) {
      return false;
    }
    const std::size_t end = rest_.find_first_of("\r\n");
    line = rest_.substr(0, end);
    if (end == std::string_view::npos) {
      rest_ = {};
    } else {
      rest_.remove_prefix(end + (rest_.substr(end, 2) == "\r\n" ? 2 : 1));
    }
    ++number_;
    return true;
  }
  [[nodiscard]] int number() const { return number_; }

 private:
  std::string_view rest_;
  int number_ = 0;
};

Result<std::string> unescaped(std::string_view text, int line, std::string& needless_escapes) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\' || at + 1 == text.size()) {
      if (text[at] != '\\') {
        out.push_back(text[at]);
      }
      continue;
    }
    const char c = text[++at];
    if (c == 'u') {
      const std::string_view digits = text.substr(at + 1, 4);
      const auto code = parse_number<std::uint32_t>(digits, 16);
      if (!code || digits.size() < 4) {
        return failure(ErrorCode::invalid,
                       "line " + std::to_string(line) +
                           ": \\u must be followed by four hexadecimal digits; write \\\\ for a backslash");
      }
      append_utf8(out, *code);
      at += 4;
      continue;
    }
    constexpr std::string_view letters = "tnrf";
    constexpr std::string_view meanings = "\t\n\r\f";
    const std::size_t position = letters.find(c);
    out.push_back(position == std::string_view::npos ? c : meanings[position]);
    if (position == std::string_view::npos && !std::string_view("\\=:#! ").contains(c)) {
      needless_escapes.push_back(c);
    }
  }
  return out;
}

Result<Property> parse_logical_line(std::string_view text, int line) {
  std::size_t end = 0;
  while (end < text.size() && text[end] != '=' && text[end] != ':' && !is_blank(text[end])) {
    end += text[end] == '\\' ? 2U : 1U;
  }
  end = std::min(end, text.size());
  std::string_view value = without_leading_blanks(text.substr(end));
  if (!value.empty() && (value.front() == '=' || value.front() == ':')) {
    value = without_leading_blanks(value.substr(1));
  }
  std::string in_key;
  std::string in_value;
  Result<std::string> key_text = unescaped(text.substr(0, end), line, in_key);
  Result<std::string> value_text = unescaped(value, line, in_value);
  if (!key_text || !value_text) {
    return std::unexpected(key_text ? value_text.error() : key_text.error());
  }
  constexpr std::string_view blanks = " \t\f\r\n";
  return Property{.key = std::string(trimmed(*key_text, blanks)),
                  .value = std::string(trimmed(*value_text, blanks)),
                  .line = line,
                  .needless_escapes = in_value};
}

// A password line that lacks its equals sign is one unknown key, which would be logged.
void hide_secret_in_key(Property& property) {
  const std::string key = lower(property.key);
  for (const std::string_view ending : {"store.password", "superpassword", "superdigest"}) {
    const std::size_t at = key.find(ending);
    if (at != std::string::npos && property.value.empty() && !key.ends_with(ending) &&
        !key.ends_with(".passwordpath")) {
      property.key = property.key.substr(0, at + ending.size()) + "(hidden)";
    }
  }
}

}  // namespace

std::size_t find_secret(std::string_view text) {
  // A key may also end in a colon or a blank. A bare "password" needs the equals sign, because it may be a host's name.
  constexpr auto endings = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"password", "="}, {"store.password", "=: \t"}, {"superpassword", "=: \t"}, {"superdigest", "=: \t"}});
  const std::string folded = lower(text);
  std::size_t first = std::string_view::npos;
  for (const auto& [ending, separators] : endings) {
    for (std::size_t at = folded.find(ending); at < first; at = folded.find(ending, at + 1)) {
      const std::size_t end = at + ending.size();
      const std::size_t sign = folded.find_first_not_of(" \t", end);
      if (sign != std::string::npos && separators.contains(folded[sign])) {
        first = std::min(first, sign + 1);
      } else if (sign != std::string::npos && sign > end && separators.contains(folded[end])) {
        first = std::min(first, sign);
      }
    }
  }
  return first;
}

std::string hide_secret(std::string_view key, std::string& value) {
  const std::size_t secret = find_secret(value);
  if (secret >= value.size() || find_secret(std::string(key) + "=") != std::string_view::npos) {
    return {};
  }
  return std::exchange(value, value.substr(0, secret) + "(hidden)");
}

Result<std::vector<Property>> parse_properties(std::string_view bytes) {
  const Result<std::string> text = decode_text(bytes);
  if (!text) {
    return std::unexpected(text.error());
  }
  const bool is_utf16 = bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
  std::vector<Property> properties;
  Lines lines(*text);
  std::string_view line;
  while (lines.take(line)) {
    if (line.starts_with(byte_order_mark)) {  // Concatenated files can have one in the middle.
      line.remove_prefix(byte_order_mark.size());
    }
    line = without_leading_blanks(line);
    if (line.empty() || line.front() == '#' || line.front() == '!') {
      continue;
    }
    const int number = lines.number();
    std::string logical(line);
    while (continues(logical)) {
      logical.pop_back();
      if (!lines.take(line)) {
        break;
      }
      logical += without_leading_blanks(line);
    }
    Result<Property> property = parse_logical_line(logical, number);
    if (!property) {
      return std::unexpected(property.error());
    }
    hide_secret_in_key(*property);
    property->uncut_value = hide_secret(property->key, property->value);
    // In UTF-16, a setting that `echo` has appended reads as Chinese characters, and would pass as an unknown key.
    if (is_utf16 && !std::ranges::all_of(property->key, [](unsigned char c) { return c < 0x80; })) {
      return failure(ErrorCode::invalid,
                     "line " + std::to_string(number) +
                         ": the file is in UTF-16, but this key is not ASCII, as when text in another encoding was "
                         "appended; write the line again, and save the file as UTF-8");
    }
    properties.push_back(std::move(*property));
  }
  return properties;
}

std::set<int> overridden_lines(const std::vector<Property>& properties) {
  std::map<std::string_view, int> latest;
  std::set<int> overridden;
  for (const Property& property : properties) {
    if (const int earlier = std::exchange(latest[property.key], property.line); earlier != 0) {
      overridden.insert(earlier);
    }
  }
  return overridden;
}

}  // namespace quorate::server
