#pragma once

// How a create asks for the ACL of its parent.

#include <cstdint>
#include <string_view>

#include "zookeeper/tree/common/types.hpp"

namespace quorate::wire {

// An ACL whose only entry has this scheme stands for the parent's ACL. The entry's permissions are the `added` ones of
// inherited_permissions(). Other servers refuse the scheme with InvalidACL.
inline constexpr std::string_view parent_acl_scheme = "quorate.parent";
// The children of extensions_path include this name if the server takes that scheme.
inline constexpr std::string_view parent_acl_fact = "parentAcl";

[[nodiscard]] constexpr bool asks_for_parent_acl(tree::AclView acl) {
  return acl.size() == 1 && acl.front().identity.scheme == parent_acl_scheme;
}

// Returns what an entry that `holds` these permissions at the parent gets at the child. Whoever may read the parent and
// change its children takes part in a recipe there, and gets `added` too, unless it holds less than the `caller` does
// at the parent. `added` never gives read or admin.
[[nodiscard]] constexpr std::int32_t inherited_permissions(std::int32_t holds, std::int32_t added,
                                                           std::int32_t caller) {
  constexpr std::int32_t changes_children = tree::permission::create | tree::permission::remove;
  const bool takes_part = (holds & tree::permission::read) != 0 && (holds & changes_children) != 0;
  constexpr std::int32_t changes = changes_children | tree::permission::write;
  return takes_part && (caller & changes & ~holds) == 0 ? holds | (added & changes) : holds;
}

}  // namespace quorate::wire
