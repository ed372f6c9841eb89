#pragma once

// Explains a session's expiry by the members' outages. Each member's timestamps are converted to ages with its own
// clock, so the clocks need not agree.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "admin/cluster/reports.hpp"

namespace quorate::admin {

struct ServerFault {
  std::string_view kind;  // "no_quorum", or "server" if only the session's own server failed.
  std::string reason;     // An explanation in whole sentences.
};

// How long ago the session ended.
[[nodiscard]] std::int64_t age_ms_of(const Survey& survey, const EndReport& end);

// Returns the outage that caused the session to expire, or nullopt if there was none. `client` is the session's last
// connection, or null if no member has a record of it.
[[nodiscard]] std::optional<ServerFault> fault_behind(const Survey& survey, const EndReport& end,
                                                      const ClientReport* client);

// If no member can serve clients now, a sentence that says so; otherwise empty.
[[nodiscard]] std::string present_outage(const Survey& survey);

}  // namespace quorate::admin
