#include "zookeeper/wire/zookeeper/access_requests.hpp"

#include <utility>

namespace quorate::wire {

std::string encode_access_query(const AccessQuery& query) {
  std::string body;
  for (const std::string_view text : {query.target, query.identity.scheme, query.identity.id}) {
    Writer(body).write_string(text);
  }
  return body;
}

std::string encode_access_change(const tree::AccessChange& change) {
  std::string body = encode_access_query({.target = change.rule.target, .identity = change.rule.identity});
  body.push_back(static_cast<char>(std::to_underlying(change.rule.kind)));
  Writer(body).write_bool(change.removes);
  return body;
}

Request read_access_request(Reader& reader, Opcode opcode) {
  const AccessQuery query{.target = reader.read_string(),
                          .identity = {.scheme = reader.read_string(), .id = reader.read_string()}};
  if (opcode == Opcode::get_access) {
    return query;
  }
  const tree::AccessRule::Kind kind{reader.read_byte()};
  return tree::AccessChange{.rule = {.kind = kind, .identity = query.identity, .target = query.target},
                            .removes = reader.read_bool()};
}

std::optional<tree::AccessChange> decode_access_change(ByteView body) {
  Reader reader(body);
  const Request request = read_access_request(reader, Opcode::change_access);
  return reader.ok() ? std::optional(std::get<tree::AccessChange>(request)) : std::nullopt;
}

}  // namespace quorate::wire
