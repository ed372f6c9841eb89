#pragma once

// Shows which clients the caps of `quorate limit` are delaying, in the answers about traffic and sessions
// (docs/http-api.md).

#include <string>

#include "zookeeper/admin/cluster/json_fields.hpp"

namespace quorate::admin {

// Writes the JSON array "held".
void write_holds(JsonWriter& json, const Survey& survey, const Viewer& viewer);
// Returns a sentence, with a leading space, about the caps that have recently delayed the session. It is empty if there
// are none.
[[nodiscard]] std::string explain_holds(const Survey& survey, SessionId session, const Viewer& viewer);

}  // namespace quorate::admin
