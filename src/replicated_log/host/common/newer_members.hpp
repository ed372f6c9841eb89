#pragma once

// NewerMembers finds the members of a backup's cluster that hold more than the backup. A restored server starts no
// cluster while it knows of one, because that would take acknowledged writes back.

#include <set>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"

namespace quorate::host {

// Whether `other` is a directory of the cluster that `restored` was taken from, with entries that `restored` lacks.
[[nodiscard]] bool has_more_than_restored(const formats::ServerReport& other, const formats::ServerReport& restored);

class NewerMembers {
 public:
  // `own` is the restored server's report. A member that falls silent still counts, because it may only be restarting.
  void update(const formats::ServerReport& own, const formats::ServerReports& reports);
  [[nodiscard]] std::vector<NodeId> servers() const { return {servers_.begin(), servers_.end()}; }

 private:
  std::set<NodeId> servers_;
};

}  // namespace quorate::host
