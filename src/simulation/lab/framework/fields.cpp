#include "simulation/lab/framework/fields.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "simulation/lab/framework/words.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/json_writer.hpp"

namespace quorate::lab {

Fields& Fields::add_json(std::string_view key, std::string json, std::string text) {
  fields_.push_back(Field{.key = std::string(key), .json = std::move(json), .text = std::move(text), .shown = {}});
  return *this;
}

Fields& Fields::add_literal(std::string_view key, const std::string& literal) {
  return add_json(key, literal, literal);
}

Fields& Fields::add(std::string_view key, std::string_view text) {
  return add_json(key, JsonWriter::format(text, JsonStyle::trace), std::string(text));
}

Fields& Fields::add(std::string_view key, const Fields& object) {
  return add_json(key, object.json(), "(" + object.text() + ")");
}

Fields& Fields::add(std::string_view key, const std::vector<unsigned>& numbers) {
  const std::string list = fmt::format("{}", fmt::join(numbers, ","));
  return add_json(key, "[" + list + "]", list);
}

Fields& Fields::add(std::string_view key, const std::vector<std::string>& texts) {
  return add_json(key, JsonWriter::format(texts, JsonStyle::trace), join(texts, 0, ","));
}

Fields& Fields::add(std::string_view key, const std::vector<Fields>& objects) {
  Words jsons;
  Words texts;
  for (const Fields& object : objects) {
    jsons.push_back(object.json());
    texts.push_back("(" + object.text() + ")");
  }
  return add_json(key, "[" + join(jsons, 0, ",") + "]", join(texts, 0, ","));
}

Fields& Fields::show_as(std::string text) {
  fields_.back().shown = std::move(text);
  return *this;
}

Fields& Fields::show_as_servers() {
  const std::string& numbers = fields_.back().text;
  return show_as(numbers == "0" ? "none" : with_server_names(numbers));
}

Fields& Fields::append(const Fields& other) {
  fields_.insert(fields_.end(), other.fields_.begin(), other.fields_.end());
  return *this;
}

std::optional<std::string> Fields::find(std::string_view key) const {
  const auto found = std::ranges::find(fields_, key, &Field::key);
  return found == fields_.end() ? std::nullopt : std::optional(found->text);
}

std::string Fields::json() const {
  JsonWriter object(JsonStyle::trace);
  for (const Field& field : fields_) {
    object.key(field.key).literal(field.json);
  }
  return object.finish();
}

std::string Fields::text() const {
  return list_of(
      fields_,
      [](const Field& field) {
        return fmt::format("{}={}", field.key, field.shown.empty() ? field.text : field.shown);
      },
      " ");
}

}  // namespace quorate::lab
