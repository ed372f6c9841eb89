#pragma once

#include <vector>

#include "support/base/ids.hpp"
#include "support/base/quorum_system.hpp"

namespace quorate::formats {

// A server's report of the server lines in its configuration file. The leader uses these reports to retire members and
// change their roles (replicated_log/node/members/listings.hpp).
struct ListedServers {
  std::vector<NodeId> ids = {};        // Ascending. Empty if there is no report.
  std::vector<NodeId> observers = {};  // A subset of `ids`.
  QuorumGroups groups = {};

  friend bool operator==(const ListedServers&, const ListedServers&) = default;
};

}  // namespace quorate::formats
