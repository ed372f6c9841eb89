#pragma once

// Detects cap targets that are well formed but almost certainly match nothing: patterns, lists, and spellings that the
// servers do not use. The servers take a target literally, so only this command can reject such a mistake (S-215).

#include <string>

#include "zookeeper/replica/front/caps/cap.hpp"

namespace quorate::cli::caps {

// Returns what is wrong with the target and how to write it, or an empty string. `cap` must have passed
// check_cap_target(). The caller must check whether a path that looks like a pattern really exists.
[[nodiscard]] std::string doubt_about_target(const replica::Cap& cap);

}  // namespace quorate::cli::caps
