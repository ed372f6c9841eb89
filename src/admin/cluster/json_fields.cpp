#include "admin/cluster/json_fields.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::admin {

std::string hex_text(std::int64_t id) {
  return fmt::format("0x{:x}", static_cast<std::uint64_t>(id));
}

void server_field(JsonWriter& json, std::string_view name, NodeId server) {
  text_field(json, name, server == NodeId{} ? "" : std::to_string(raw(server)));
}

void time_field(JsonWriter& json, std::string_view name, std::uint64_t time_ms) {
  time_ms == 0 ? json.field(name, nullptr) : json.field(name, time_ms);
}

void text_field(JsonWriter& json, std::string_view name, std::string_view text) {
  text.empty() ? json.field(name, nullptr) : json.field(name, text);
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
  text_field(json, "address", address);
  if (!viewer.sees_identities) {
    json.field("identities", nullptr);
    return;
  }
  json.key("identities").begin_array();
  while (!identities.empty()) {
    const std::string_view line = identities.substr(0, identities.find('\n'));
    json.value(line);
    identities.remove_prefix(std::min(line.size() + 1, identities.size()));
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
