#pragma once

// Verifies that a subtree was moved, by comparing the deleted znodes with the created ones (H-511).

#include <string_view>
#include <vector>

#include "history/net_changes.hpp"

namespace quorate::history {

// Whether the net effect of the selected changes is to delete, or to create, a non-ephemeral znode.
[[nodiscard]] bool is_net_delete(const NetChange& net);
[[nodiscard]] bool is_net_create(const NetChange& net);

// Whether the selected changes have deleted `from` and created `to`, and the two subtrees have the same names, data,
// ACLs and kinds.
[[nodiscard]] bool is_proven_move(const NetChanges& changes, std::string_view from, std::string_view to);

struct ProvenMove {
  std::string_view from{};
  std::string_view to{};
};

// Pairs each deleted subtree with an equal created one, if there is one. The result holds views into `changes`.
[[nodiscard]] std::vector<ProvenMove> find_moves(const NetChanges& changes);

}  // namespace quorate::history
