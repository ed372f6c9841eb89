#pragma once

// The busiest paths and sessions: sums of the fronts' samples, and the answer of /api/v1/traffic (docs/http-api.md).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "admin/cluster/json_fields.hpp"
#include "admin/cluster/reports.hpp"
#include "base/ids.hpp"

namespace quorate::admin {

// Adds up samples, or the reports of several fronts or servers.
class TrafficSum {
 public:
  // A path counts for its first `depth` components; 0: for itself. Empty paths count only for the session.
  void add(std::string_view path, std::uint64_t depth, SessionId session, const RequestCounts& counts);
  void add(const TrafficReport& report);

  [[nodiscard]] TrafficReport busiest(std::size_t rows) const;

 private:
  RequestCounts total_;
  std::uint64_t samples_ = 0;
  std::map<std::string, RequestCounts, std::less<>> paths_;
  std::map<SessionId, RequestCounts> sessions_;
};

// At most `limit` paths and as many sessions. Paths that the viewer may not see are summed in one row.
[[nodiscard]] JsonWriter traffic_json(const Survey& survey, std::int64_t window_ms, std::size_t limit,
                                      const Viewer& viewer);

}  // namespace quorate::admin
