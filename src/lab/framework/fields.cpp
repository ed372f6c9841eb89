#include "lab/framework/fields.hpp"

#include <fmt/format.h>
#include <utility>

#include "base/utf8.hpp"
#include "lab/framework/words.hpp"

namespace quorate::lab {

std::string json_string(std::string_view text) {
  std::string storage;
  std::string json = "\"";
  for (const char c : as_utf8(text, storage)) {
    if (static_cast<unsigned char>(c) < 0x20) {
      json += fmt::format("\\u{:04x}", static_cast<int>(c));
      continue;
    }
    if (c == '"' || c == '\\') {
      json += '\\';
    }
    json += c;
  }
  return json + '"';
}

Fields& Fields::add_json(std::string_view key, std::string json, std::string text) {
  fields_.push_back(Field{.key = std::string(key), .json = std::move(json), .text = std::move(text)});
  return *this;
}

Fields& Fields::add_literal(std::string_view key, const std::string& literal) {
  return add_json(key, literal, literal);
}

Fields& Fields::add(std::string_view key, std::string_view text) {
  return add_json(key, json_string(text), std::string(text));
}

Fields& Fields::add(std::string_view key, const Fields& object) {
  return add_json(key, object.json(), "(" + object.text() + ")");
}

Fields& Fields::add(std::string_view key, const std::vector<unsigned>& numbers) {
  const std::string list = fmt::format("{}", fmt::join(numbers, ","));
  return add_json(key, "[" + list + "]", list);
}

Fields& Fields::add(std::string_view key, const std::vector<std::string>& texts) {
  Words quoted;
  quoted.reserve(texts.size());
  for (const std::string& one : texts) {
    quoted.push_back(json_string(one));
  }
  return add_json(key, "[" + join(quoted, 0, ",") + "]", join(texts, 0, ","));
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

Fields& Fields::append(const Fields& other) {
  fields_.insert(fields_.end(), other.fields_.begin(), other.fields_.end());
  return *this;
}

std::optional<std::string> Fields::find(std::string_view key) const {
  for (const Field& field : fields_) {
    if (field.key == key) {
      return field.text;
    }
  }
  return std::nullopt;
}

std::string Fields::json() const {
  std::string object = "{";
  for (const Field& field : fields_) {
    object += object.size() == 1 ? "" : ",";
    object += json_string(field.key);
    object += ':';
    object += field.json;
  }
  return object + '}';
}

std::string Fields::text() const {
  std::string line;
  for (const Field& field : fields_) {
    line += line.empty() ? "" : " ";
    line += field.key;
    line += '=';
    line += field.text;
  }
  return line;
}

}  // namespace quorate::lab
