#pragma once

// Finds the busiest paths, sessions, addresses, identities and operations by summing the client loops' samples, and
// writes the answer of /api/v1/traffic (docs/http-api.md).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/json_fields.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// The keys under which one sample is counted.
struct TrafficKeys {
  std::string_view path = {};  // Empty if the sample has no path.
  SessionId session{};
  std::string_view operation = {};
  std::string_view ip = {};
  std::string_view identities = {};  // See replica::ClientNames. The sample is counted for each identity.
};

// Adds up samples, or the reports of several client loops or servers.
class TrafficSum {
 public:
  // Counts the sample under the first `depth` components of its path, or under the whole path if `depth` is 0.
  void add(const TrafficKeys& keys, std::uint64_t depth, const RequestCounts& counts);
  void add(const TrafficReport& report);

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
