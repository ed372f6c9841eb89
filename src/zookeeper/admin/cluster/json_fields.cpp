#include "zookeeper/admin/cluster/json_fields.hpp"

#include <optional>

#include "support/base/text.hpp"

namespace quorate::admin {

void server_field(JsonWriter& json, std::string_view name, NodeId server) {
  json.text_or_null(name, server == NodeId{} ? "" : std::to_string(raw(server)));
}

void time_field(JsonWriter& json, std::string_view name, std::uint64_t time_ms) {
  json.field(name, time_ms != 0 ? std::optional(time_ms) : std::nullopt);
}

void survey_fields(JsonWriter& json, const Survey& survey) {
  server_field(json, "server", survey.self);
  json.field("time_ms", survey.time_ms);
  json.key("unreachable").begin_array();
  for (const MemberAnswer& answer : survey.members) {
    if (answer.reach != MemberAnswer::Reach::up) {
      json.value(std::to_string(raw(answer.server)));
    }
  }
  json.end();
}

void client_fields(JsonWriter& json, std::string_view address, std::string_view identities, const Viewer& viewer) {
  json.text_or_null("address", address);
  if (!viewer.sees_identities) {
    json.field("identities", nullptr);
    return;
  }
  json.key("identities").begin_array();
  while (!identities.empty()) {
    json.value(take_field(identities, '\n'));
  }
  json.end();
}

const ClientReport* latest_client(const Survey& survey, SessionId session) {
  const ClientReport* latest = nullptr;
  for (const MemberAnswer& answer : survey.members) {
    for (const ClientReport& client : answer.report.clients) {
      if (client.session == session && (latest == nullptr || client.generation > latest->generation)) {
        latest = &client;
      }
    }
  }
  return latest;
}

}  // namespace quorate::admin
