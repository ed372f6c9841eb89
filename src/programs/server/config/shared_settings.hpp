#pragma once

#include <string>
#include <utility>
#include <vector>

#include "programs/server/config/config.hpp"

namespace quorate::server {

// The names and values of the settings that should be the same on all members, for `quorate doctor`. An unset value is
// empty. The value of a secret, a path or a port is replaced by "set".
[[nodiscard]] std::vector<std::pair<std::string, std::string>> shared_settings(const std::vector<Effective>& effective);

}  // namespace quorate::server
