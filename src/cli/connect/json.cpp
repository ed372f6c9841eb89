#include "cli/connect/json.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/utf8.hpp"
#include "cli/connect/base64.hpp"
#include "cli/connect/terminal.hpp"

namespace quorate::cli {

namespace {

// Appends the escape for the control character that the UTF-8 `text` starts with, and returns that character's length.
std::size_t append_json_escape(std::string& json, std::string_view text) {
  const auto byte_at = [text](std::size_t at) { return static_cast<unsigned>(static_cast<unsigned char>(text[at])); };
  const std::size_t length = byte_at(0) < 0x80 ? 1 : byte_at(0) < 0xE0 ? 2 : 3;
  unsigned code_point = byte_at(0) & (length == 1 ? 0x7FU : length == 2 ? 0x1FU : 0x0FU);
  for (std::size_t at = 1; at < length; ++at) {
    code_point = code_point << 6U | (byte_at(at) & 0x3FU);
  }
  json += code_point == '\n' ? "\\n" : code_point == '\t' ? "\\t" : fmt::format("\\u{:04x}", code_point);
  return length;
}

}  // namespace

std::string json_string(std::string_view text) {
  std::string storage;
  text = as_utf8(text, storage);
  std::string json = "\"";
  while (!text.empty()) {
    std::size_t length = printable_length(text);
    if (length == 0) {
      length = append_json_escape(json, text);
    } else {
      json += text.front() == '"' || text.front() == '\\' ? "\\" : "";
      json += text.substr(0, length);
    }
    text.remove_prefix(length);
  }
  json += '"';
  return json;
}

std::string json_array(const std::vector<std::string>& values) {
  return fmt::format("[{}]", fmt::join(values, ","));
}

std::string json_strings(const std::vector<std::string>& texts) {
  std::vector<std::string> values;
  values.reserve(texts.size());
  for (const std::string& text : texts) {
    values.push_back(json_string(text));
  }
  return json_array(values);
}

JsonObject& JsonObject::raw(std::string_view key, std::string_view json) {
  members_ += fmt::format("{}\"{}\":{}", members_.empty() ? "" : ",", key, json);
  return *this;
}

JsonObject& JsonObject::data(std::string_view bytes, bool is_null) {
  if (is_null) {
    return raw("data", "null");
  }
  std::string storage;
  return as_utf8(bytes, storage) == bytes ? text("data", bytes) : text("data_base64", to_base64(bytes));
}

}  // namespace quorate::cli
