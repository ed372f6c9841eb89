#pragma once

// Decides whether a copy or a move would take znodes out from under their grants.

#include <functional>
#include <string>
#include <string_view>

#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::tree {

struct Transfer {
  std::string_view from;
  std::string_view to;  // The new path of `from`.
};

// Returns a znode of the source that somebody other than the caller could read or write at its new path, but not at its
// present one. Returns "" if there is none. Only the rules count, and ACLs do not.
//
// Znodes that the caller may not read, or whose new paths are hidden from it, are left out. It cannot copy them anyway,
// and so learns nothing about them.
[[nodiscard]] std::string first_exposed(const AccessTable& rules, CredentialsView caller, const Transfer& transfer,
                                        const std::function<bool(std::string_view path)>& exists);

}  // namespace quorate::tree
