#pragma once

#include <string>

#include "programs/cli/init/changes.hpp"
#include "support/base/result.hpp"

namespace quorate::cli::init {

// Writes one step of replacing `what`, which is "authority", "secret" or "password". After step 1 the new one is
// accepted, after step 2 it is used, and after step 3 the old one is refused. Hosts that are one step apart work
// together, so a step is refused until every host has the previous one. A step that has been written is not written
// again. See changes.hpp for the result.
Result<std::string> rotate(Cluster& cluster, const std::string& what, int step);

}  // namespace quorate::cli::init
