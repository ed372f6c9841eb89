#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace quorate::replica {

// How much service one server gives its clients. Each level includes the restrictions of those before it. No level
// changes the server's part in replication. The numbers are shown as a metric.
enum class Degradation : std::uint8_t {
  normal = 0,
  no_new_sessions = 1,  // Existing sessions may still reconnect.
  read_only = 2,        // Writes are refused, except closeSession.
  drained = 3,          // Clients are disconnected; their sessions can continue at other servers.
};

// "normal", "no-new-sessions", "read-only" or "drained".
[[nodiscard]] std::string_view describe(Degradation level);
[[nodiscard]] std::optional<Degradation> parse_degradation(std::string_view name);

}  // namespace quorate::replica
