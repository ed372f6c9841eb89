#pragma once

#include <optional>
#include <vector>

#include "base/ids.hpp"

namespace quorate::formats {

// What a server reports of the server lines in its configuration file. The leader retires members and changes their
// roles by these reports (node/members/listings.hpp).
struct ListedServers {
  std::vector<NodeId> ids = {};                       // Ascending. Empty: there is no report.
  std::optional<std::vector<NodeId>> observers = {};  // Those of `ids`. An older release does not report them.

  friend bool operator==(const ListedServers&, const ListedServers&) = default;
};

}  // namespace quorate::formats
