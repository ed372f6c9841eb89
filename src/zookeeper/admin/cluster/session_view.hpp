#pragma once

// The answers under /api/v1/sessions (docs/http-api.md). The set of sessions is replicated state. Their connections,
// and the reasons why they ended, are assembled from the members' reports.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/json_fields.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

struct LiveSession {
  SessionId id{};
  NodeId owner{};
  std::uint32_t generation = 0;
  std::int32_t timeout_ms = 0;
  std::size_t ephemeral_count = 0;
  std::vector<std::string> ephemerals = {};  // Some of the session's ephemeral paths, for session_json().
  bool is_revoked = false;
};

struct SessionPage {
  std::size_t total = 0;
  std::vector<LiveSession> sessions = {};
  std::optional<SessionId> next = {};  // The next page begins after this id.
};

[[nodiscard]] JsonWriter sessions_json(const Survey& survey, const SessionPage& page, const Viewer& viewer);
// Lists at most `limit` ended sessions, newest first.
[[nodiscard]] JsonWriter ended_sessions_json(const Survey& survey, std::size_t limit, const Viewer& viewer);
// `live` is the session in this server's state, if it exists there. Returns nullopt if it does not and no member
// remembers its end.
[[nodiscard]] std::optional<JsonWriter> session_json(const Survey& survey, SessionId id,
                                                     const std::optional<LiveSession>& live, const Viewer& viewer);

// Why a session ended, in whole sentences. `client` is its last connection; null if no member has a record of it.
[[nodiscard]] std::string explain(const EndReport& end, const ClientReport* client, bool with_identities);

}  // namespace quorate::admin
