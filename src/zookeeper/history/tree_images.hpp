#pragma once

// Converts between a whole tree, such as that of a backup, and the history's znode images.

#include <cstdint>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"
#include "zookeeper/history/net_changes.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::history {

// Returns an image that includes the data. `granted` is left unset.
[[nodiscard]] zk::ZnodeImage image_of_state(const tree::ZnodeState& state);

// The znodes at and below `top`. Empty if there is no such znode.
[[nodiscard]] Subtree subtree_of(const tree::Tree& tree, std::string_view top);

enum class Direction : std::uint8_t {
  back,     // From the state after the changes to the state before them.
  forward,  // From the state before the changes to the state after them.
};

// Applies or reverts the changes on an offline tree (H-507). The changes must cover the whole tree, whose zxid must be
// at least that of the last change. A journal does not record sessions, so if the tree lacks an ephemeral znode's
// session, it gets a revoked one with `session_timeout_ms`. The member list is not touched, and sequence
// counters are never lowered. Fails with `corrupt` if the changes do not match the tree, which is then unusable.
Result<void> move_tree(tree::Tree& tree, const NetChanges& changes, Direction direction,
                       std::int32_t session_timeout_ms);

// The result points into `acl`.
[[nodiscard]] std::vector<tree::AclEntry> acl_views(const zk::Acl& acl);

}  // namespace quorate::history
