#pragma once

// Finds out what a tree exposes once its access rules are gone, as after an export.

#include <string>
#include <vector>

#include "zookeeper/tree/tree.hpp"

namespace quorate::recovery {

// Returns a text for each revocation, and for each guarded subtree in which an ACL permits more than the grants do.
[[nodiscard]] std::vector<std::string> find_exposures(const tree::Tree& tree);

}  // namespace quorate::recovery
