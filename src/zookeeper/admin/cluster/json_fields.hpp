#pragma once

// How the cluster's views write their values. Numbers that may need 64 bits are strings, because JavaScript would round
// them.

#include <cstdint>
#include <functional>
#include <string_view>

#include "support/base/ids.hpp"
#include "support/base/json_writer.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// What the caller of a request may be shown.
struct Viewer {
  bool sees_identities = false;
  std::function<bool(std::string_view path)> sees_path;
};

// These write null for NodeId{} and for a time of 0.
void server_field(JsonWriter& json, std::string_view name, NodeId server);
void time_field(JsonWriter& json, std::string_view name, std::uint64_t time_ms);

// Writes "server", "time_ms" and "unreachable". The last lists the members whose part of the answer is missing.
void survey_fields(JsonWriter& json, const Survey& survey);
// Writes "address" and "identities". The latter is null if the viewer may not see identities.
void client_fields(JsonWriter& json, std::string_view address, std::string_view identities, const Viewer& viewer);

// The latest connection of a session that any member has reported; null if there is none.
[[nodiscard]] const ClientReport* latest_client(const Survey& survey, SessionId session);

}  // namespace quorate::admin
