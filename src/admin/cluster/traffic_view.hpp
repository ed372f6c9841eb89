#pragma once

// The busiest paths, sessions, addresses, identities and operations: sums of the fronts' samples, and the answer of
// /api/v1/traffic (docs/http-api.md).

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

// What one sample is summed by.
struct TrafficKeys {
  std::string_view path = {};  // Empty: it counts for no path.
  SessionId session{};
  std::string_view operation = {};
  std::string_view ip = {};
  std::string_view identities = {};  // See replica::ClientNames. It counts for each of them.
};

// Adds up samples, or the reports of several fronts or servers.
class TrafficSum {
 public:
  // A path counts for its first `depth` components; 0: for itself.
  void add(const TrafficKeys& keys, std::uint64_t depth, const RequestCounts& counts);
  void add(const TrafficReport& report);
  // For a report that has no groups: counts its sessions for the addresses and identities of their clients.
  void add_groups_of_sessions(const Report& report);

  [[nodiscard]] TrafficReport busiest(std::size_t rows, TrafficOrder order) const;

 private:
  using Sums = std::map<std::string, RequestCounts, std::less<>>;
  struct Group {
    RequestCounts counts;
    Sums operations;
  };
  using Groups = std::map<std::string, Group, std::less<>>;

  void add_to_groups(const TrafficKeys& keys, const RequestCounts& counts);

  RequestCounts total_;
  std::uint64_t samples_ = 0;
  Sums paths_;
  Sums operations_;
  std::map<SessionId, RequestCounts> sessions_;
  Groups addresses_;
  Groups identities_;
};

// At most `limit` rows in each list. Paths that the viewer may not see are summed in one row.
[[nodiscard]] JsonWriter traffic_json(const Survey& survey, std::int64_t window_ms, std::size_t limit,
                                      TrafficOrder order, const Viewer& viewer);

}  // namespace quorate::admin
