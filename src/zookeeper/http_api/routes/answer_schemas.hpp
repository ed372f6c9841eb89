#pragma once

// The JSON objects that the routes under /api/v1/ answer with.
// test/http_api/openapi.py compares real answers with them.

#include <string_view>
#include <vector>

namespace quorate::http_api {

// All texts are literals.
struct AnswerKey {
  std::string_view name;
  bool is_optional = false;
  // "string", "integer", "boolean", "hex" or "decimal" (strings of those digits), "object", the name of a schema, or
  // the values of a string as "a|b".
  std::string_view type;
  bool is_array = false;  // The value is an array of `type`.
  bool may_be_null = false;
  std::string_view about;
};

struct AnswerSchema {
  std::string_view name;
  std::vector<AnswerKey> keys;
};

[[nodiscard]] std::vector<AnswerSchema> answer_schemas();

}  // namespace quorate::http_api
