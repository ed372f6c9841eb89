#pragma once

// The output of --json. It is written piece by piece, so that a tree of any size or depth can be streamed, and it
// escapes every character that terminal.hpp does, so that it is safe on a terminal as it is.

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

// A JSON string. Bytes that are not UTF-8 become U+FFFD: use JsonObject::data() for the data of a znode.
[[nodiscard]] std::string json_string(std::string_view text);

// An array of values that are JSON already.
[[nodiscard]] std::string json_array(const std::vector<std::string>& values);
[[nodiscard]] std::string json_strings(const std::vector<std::string>& texts);

// An object on one line, with its keys in the order in which they were added.
class JsonObject {
 public:
  JsonObject& raw(std::string_view key, std::string_view json);
  JsonObject& text(std::string_view key, std::string_view value) { return raw(key, json_string(value)); }
  JsonObject& text_or_null(std::string_view key, std::string_view value) {
    return value.empty() ? raw(key, "null") : text(key, value);
  }
  JsonObject& boolean(std::string_view key, bool value) { return raw(key, value ? "true" : "false"); }
  template <std::integral Number>
  JsonObject& number(std::string_view key, Number value) {
    return raw(key, std::to_string(value));
  }
  template <std::integral Number>
  JsonObject& number(std::string_view key, const std::optional<Number>& value) {
    return value ? number(key, *value) : raw(key, "null");
  }
  // Adds "data" if the bytes are UTF-8 or null, and otherwise "data_base64".
  JsonObject& data(std::string_view bytes, bool is_null);

  [[nodiscard]] std::string str() const { return "{" + members_ + "}"; }

 private:
  std::string members_;
};

}  // namespace quorate::cli
