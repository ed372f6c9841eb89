#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::admin {

// Writes one JSON object in the layout of ZooKeeper's AdminServer, which scripts match with patterns such as
// `"error" : null`. Integers are exact, and bytes that are not UTF-8 become U+FFFD.
class JsonWriter {
 public:
  JsonWriter() { begin_object(); }

  // Inside an object, each value follows a key.
  JsonWriter& key(std::string_view name);
  void value(std::string_view text);
  void value(std::nullptr_t /*null*/) { literal("null"); }
  void value(const char* text) { value(std::string_view(text)); }
  void value(bool truth) { literal(truth ? "true" : "false"); }
  void value(std::integral auto number) { literal(std::to_string(number)); }
  // `json` must be a complete JSON value, such as "0.25".
  void literal(std::string_view json);
  void begin_object();
  void begin_array();
  void end();

  void field(std::string_view name, const auto& content) { key(name).value(content); }
  void array(std::string_view name, const auto& range) {
    key(name).begin_array();
    for (const auto& each : range) {
      value(each);
    }
    end();
  }

  // Ends whatever is still open.
  [[nodiscard]] std::string finish();

 private:
  struct Level {
    bool is_array = false;
    bool is_empty = true;
  };
  void before_value();
  void new_line();
  void quote(std::string_view text);

  std::string text_;
  std::vector<Level> levels_;
};

}  // namespace quorate::admin
