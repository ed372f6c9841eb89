#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/config/config.hpp"

namespace quorate::server {

// The names and values of the settings that should be the same on all members, for `quorate doctor`. A value is empty
// if it is not set. Of a secret, a path or a port, it says only whether there is one.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> shared_settings(const std::vector<Effective>& effective);

}  // namespace quorate::server
