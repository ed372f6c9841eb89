#pragma once

// Finds the cluster's outages in those of its members, and explains a session's expiry by them. Each member's
// timestamps are converted to ages with its own clock, so the clocks need not agree.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

struct ServerFault {
  std::string_view kind;  // "no_quorum", or "server" if only the session's own server failed.
  std::string reason;     // An explanation in whole sentences.
};

// A period in which no voter served clients.
struct ClusterOutage {
  std::uint64_t began_ms = 0;  // On the clock of the server that made the survey.
  std::uint64_t length_ms = 0;
  bool is_over = true;
  std::string reason = {};
  Term first_term{};  // The term of the first leader that restarted servers elected in it, if any.
};

// Returns the outages that the records of at least half of the voters prove, newest first.
[[nodiscard]] std::vector<ClusterOutage> cluster_outages(const Survey& survey);

// How long ago the session ended.
[[nodiscard]] std::int64_t age_ms_of(const Survey& survey, const EndReport& end);

// Returns the outage that caused the session to expire, or nullopt if there was none. `client` is the session's last
// connection, or null if no member has a record of it.
[[nodiscard]] std::optional<ServerFault> fault_behind(const Survey& survey, const EndReport& end,
                                                      const ClientReport* client);

// If no member can serve clients now, a sentence that says so; otherwise empty.
[[nodiscard]] std::string present_outage(const Survey& survey);

}  // namespace quorate::admin
