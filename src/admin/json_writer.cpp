#include "admin/json_writer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/utf8.hpp"

namespace quorate::admin {

JsonWriter& JsonWriter::key(std::string_view name) {
  text_ += std::exchange(levels_.back().is_empty, false) ? "" : ",";
  new_line();
  quote(name);
  text_ += " : ";
  return *this;
}

void JsonWriter::value(std::string_view text) {
  before_value();
  quote(text);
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
    text_ += ' ';
  } else {
    new_line();
  }
  text_ += level.is_array ? ']' : '}';
}

std::string JsonWriter::finish() {
  while (!levels_.empty()) {
    end();
  }
  return std::move(text_) + "\n";
}

void JsonWriter::before_value() {
  if (!levels_.empty() && levels_.back().is_array) {
    text_ += std::exchange(levels_.back().is_empty, false) ? " " : ", ";
  }
}

void JsonWriter::new_line() {
  text_ += '\n';
  text_.append(2 * static_cast<std::size_t>(std::ranges::count(levels_, false, &Level::is_array)), ' ');
}

void JsonWriter::quote(std::string_view text) {
  std::string storage;
  text_ += '"';
  for (const char each : as_utf8(text, storage)) {
    if (each == '"' || each == '\\') {
      text_ += '\\';
      text_ += each;
    } else if (each == '\n') {
      text_ += "\\n";
    } else if (static_cast<unsigned char>(each) < 0x20) {
      text_ += fmt::format("\\u{:04x}", static_cast<unsigned>(each));
    } else {
      text_ += each;
    }
  }
  text_ += '"';
}

}  // namespace quorate::admin
