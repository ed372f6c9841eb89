#pragma once

// How recipes that keep a local copy of znodes say that the copy may be out of date.

#include <chrono>
#include <optional>

namespace quorate::zk {

// Empty while the copy follows the server. Otherwise it is the last moment, by this machine's clock, at which the copy
// was known to do so.
using StaleSince = std::optional<std::chrono::system_clock::time_point>;

}  // namespace quorate::zk
