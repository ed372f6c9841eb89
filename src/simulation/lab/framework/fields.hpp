#pragma once

// Named values in a fixed order: the description of a message or of a node. They are written as a JSON object in traces
// and as `key=value` in stories, and scenarios compare their expectations with the second form.

#include <concepts>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::lab {

class Fields {
 public:
  struct Field {
    std::string key;
    std::string json;
    std::string text;   // Strings have no quotes, and lists are joined with commas.
    std::string shown;  // The text with servers called by name. It is empty if the field mentions no server.
  };

  Fields& add(std::string_view key, std::string_view text);
  // An integer or a boolean.
  template <std::integral Number>
  Fields& add(std::string_view key, Number number) {
    if constexpr (std::same_as<Number, bool>) {
      return add_literal(key, number ? "true" : "false");
    } else {
      return add_literal(key, std::to_string(number));
    }
  }
  Fields& add(std::string_view key, const Fields& object);
  Fields& add(std::string_view key, const std::vector<unsigned>& numbers);
  Fields& add(std::string_view key, const std::vector<std::string>& texts);
  Fields& add(std::string_view key, const std::vector<Fields>& objects);
  // Adds a value that is already formatted as JSON and as text.
  Fields& add_json(std::string_view key, std::string json, std::string text);
  // Adds the number of a server, where 0 means none, or a list of such numbers. Stories show them as names.
  template <class Value>
  Fields& add_servers(std::string_view key, const Value& numbers) {
    return add(key, numbers).show_as_servers();
  }
  // Sets what stories show in place of the text of the field that was added last.
  Fields& show_as(std::string text);
  // Adds all fields of `other`.
  Fields& append(const Fields& other);

  [[nodiscard]] const std::vector<Field>& all() const { return fields_; }
  [[nodiscard]] std::optional<std::string> find(std::string_view key) const;
  [[nodiscard]] std::string json() const;
  [[nodiscard]] std::string text() const;

 private:
  Fields& add_literal(std::string_view key, const std::string& literal);
  Fields& show_as_servers();

  std::vector<Field> fields_;
};

}  // namespace quorate::lab
