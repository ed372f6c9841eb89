#include "support/base/json_writer.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "support/base/text.hpp"
#include "support/base/utf8.hpp"

namespace quorate {

namespace {

// Decodes one UTF-8 character.
unsigned code_point_of(std::string_view character) {
  unsigned point = static_cast<unsigned char>(character.front()) & (0xFFU >> character.size());
  for (const char continuation : character.substr(1)) {
    point = (point << 6U) | (static_cast<unsigned char>(continuation) & 0x3FU);
  }
  return point;
}

constexpr auto may_need_escape = [](char each) { return each < ' ' || each > '~' || each == '"' || each == '\\'; };

}  // namespace

JsonWriter& JsonWriter::key(std::string_view name) {
  text_ += std::exchange(levels_.back().is_empty, false) ? "" : ",";
  new_line();
  quote(name);
  text_ += style_ == JsonStyle::admin_server ? " : " : style_ == JsonStyle::indented ? ": " : ":";
  return *this;
}

void JsonWriter::value(std::string_view text) {
  before_value();
  quote(text);
}

void JsonWriter::value(double number) {
  const bool is_fixed = number == 0 || (std::abs(number) >= 1e-4 && std::abs(number) < 1e15);
  std::array<char, 32> digits{};
  const auto notation = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
  std::string text(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number, notation).ptr);
  text += is_fixed && !text.contains('.') ? ".0" : "";
  literal(std::isfinite(number) ? text : "null");
}

void JsonWriter::value(JsonWriter object) {
  const std::string text = object.finish();
  std::string_view lines = text;
  literal(take_field(lines, '\n'));
  while (!lines.empty()) {
    new_line();
    text_ += take_field(lines, '\n');
  }
}

void JsonWriter::literal(std::string_view json) {
  before_value();
  text_ += json;
}

void JsonWriter::begin_object() {
  literal("{");
  levels_.push_back({.is_array = false});
}

void JsonWriter::begin_array() {
  literal("[");
  levels_.push_back({.is_array = true});
}

void JsonWriter::end() {
  const Level level = levels_.back();
  levels_.pop_back();
  if (level.is_array || level.is_empty) {
    text_ += style_ == JsonStyle::admin_server ? " " : "";
  } else {
    new_line();
  }
  text_ += level.is_array ? ']' : '}';
}

std::string JsonWriter::finish() {
  while (!levels_.empty()) {
    end();
  }
  return std::move(text_) + (is_indented() ? "\n" : "");
}

void JsonWriter::before_value() {
  if (!levels_.empty() && levels_.back().is_array) {
    text_ += std::exchange(levels_.back().is_empty, false) ? "" : ",";
    text_ += style_ == JsonStyle::admin_server ? " " : "";
  }
}

void JsonWriter::new_line() {
  if (is_indented()) {
    text_ += '\n';
    text_.append(2 * static_cast<std::size_t>(std::ranges::count(levels_, false, &Level::is_array)), ' ');
  }
}

void JsonWriter::quote(std::string_view text) {
  const bool is_trace = style_ == JsonStyle::trace;
  const bool is_admin = style_ == JsonStyle::admin_server;
  std::string storage;
  text_ += '"';
  // Most keys and values need no escape at all, so their plain beginning is copied in one step.
  const auto plain_bytes = static_cast<std::size_t>(std::ranges::find_if(text, may_need_escape) - text.begin());
  text_.append(text.substr(0, plain_bytes));
  for (std::string_view rest = as_utf8(text.substr(plain_bytes), storage); !rest.empty();) {
    const char each = rest.front();
    const bool is_c0 = static_cast<unsigned char>(each) < 0x20;
    const std::size_t control = is_trace && !is_c0 ? 0 : control_bytes(rest, /*with_line_separators=*/is_admin);
    if (control == 0) {
      text_.append(each == '"' || each == '\\' ? "\\" : "").push_back(each);
    } else if (!is_trace && (each == '\n' || (each == '\t' && !is_admin))) {
      text_ += each == '\n' ? "\\n" : "\\t";
    } else {
      text_.append("\\u").append(hex_digits(code_point_of(rest.substr(0, control))), 12);
    }
    rest.remove_prefix(std::max<std::size_t>(control, 1));
  }
  text_ += '"';
}

}  // namespace quorate
