#pragma once

// The proof that a subtree was moved (H-511).

#include <string_view>
#include <vector>

#include "history/net_changes.hpp"

namespace quorate::history {

// Whether the changes that count have deleted, or have created, a znode that is not ephemeral.
[[nodiscard]] bool is_net_delete(const NetChange& net);
[[nodiscard]] bool is_net_create(const NetChange& net);

// Whether they have deleted `from` and created `to`, and each znode of either subtree has one with the same name, data,
// ACL and kind in the other.
[[nodiscard]] bool is_proven_move(const NetChanges& changes, std::string_view from, std::string_view to);

struct ProvenMove {
  std::string_view from{};
  std::string_view to{};
};

// Pairs each deleted subtree with an equal one that was created, if there is one. The result views `changes`.
[[nodiscard]] std::vector<ProvenMove> find_moves(const NetChanges& changes);

}  // namespace quorate::history
