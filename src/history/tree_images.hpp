#pragma once

// Between a whole tree, as a backup holds it, and the images of the history.

#include <string_view>

#include "base/result.hpp"
#include "history/net_changes.hpp"
#include "tree/tree.hpp"

namespace quorate::history {

// With its data, and without `granted`.
[[nodiscard]] zk::ZnodeImage image_of_state(const tree::ZnodeState& state);

// The znodes at and below `top`. Empty if there is no such znode.
[[nodiscard]] Subtree subtree_of(const tree::Tree& tree, std::string_view top);

enum class Direction : std::uint8_t {
  back,     // The tree is at the end of the changes, and goes to their start.
  forward,  // The other way round.
};

// Moves a tree that serves nobody across the changes of the whole tree (H-507). Ephemeral znodes that have changed are
// left out, because a restore ends all sessions, and so is the list of members. Counters only rise. The tree's zxid
// must be at least that of the last change. Errors: corrupt, if the changes do not fit the tree, which is then of no
// use.
Result<void> move_tree(tree::Tree& tree, const NetChanges& changes, Direction direction);

}  // namespace quorate::history
