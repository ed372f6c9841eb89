#include "zookeeper/http_api/routes/answer_schemas.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api {
namespace {

std::string_view take_table_word(std::string_view& line) {
  line = trimmed(line);
  return take_field(line, ' ');
}

bool take_table_suffix(std::string_view& word, std::string_view suffix) {
  const bool has_it = word.ends_with(suffix);
  word.remove_suffix(has_it ? suffix.size() : 0);
  return has_it;
}

AnswerKey read_answer_key(std::string_view line) {
  AnswerKey key;
  key.name = take_table_word(line);
  key.type = take_table_word(line);
  key.about = trimmed(line);
  key.is_optional = take_table_suffix(key.name, "?");
  key.may_be_null = take_table_suffix(key.type, "?");
  key.is_array = take_table_suffix(key.type, "[]");
  return key;
}

void add_schemas(std::vector<AnswerSchema>& schemas, std::string_view table) {
  for (std::string_view line : split_nonempty(table, '\n')) {
    if (line.starts_with(' ')) {
      schemas.back().keys.push_back(read_answer_key(line));
      continue;
    }
    AnswerSchema schema{.name = take_table_word(line), .keys = {}};
    while (!line.empty()) {
      const auto base = std::ranges::find(schemas, take_table_word(line).substr(1), &AnswerSchema::name);
      ensure(base != schemas.end(), "a schema includes only earlier ones");
      schema.keys.insert(schema.keys.end(), base->keys.begin(), base->keys.end());
    }
    schemas.push_back(std::move(schema));
  }
}

}  // namespace

std::vector<AnswerSchema> answer_schemas() {
  std::vector<AnswerSchema> schemas;
  for (const std::string_view table :
       {tables::login_answers(), tables::read_answers(), tables::write_answers(), tables::access_answers(),
        tables::subtree_answers(), tables::history_answers(), tables::cluster_answers()}) {
    add_schemas(schemas, table);
  }
  return schemas;
}

}  // namespace quorate::http_api
