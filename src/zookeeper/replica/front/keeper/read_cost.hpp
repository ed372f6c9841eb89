#pragma once

// Measures reads before their reply is built. A reply that is too large is thus refused without allocating it, and one
// that fits is built in a single allocation (S-204, KE-403).

#include <cstddef>
#include <functional>
#include <span>
#include <string_view>

#include "zookeeper/replica/front/keeper/keeper_tree.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Returns the cost of the reads in bytes. It is at least the size of their reply, and also counts children that are
// examined but not returned. Measuring stops as soon as the result exceeds `limit`.
[[nodiscard]] std::size_t cost_of_reads(const KeeperTree& view, tree::CredentialsView credentials,
                                        std::span<const wire::ReadOperation> operations, std::size_t limit);

// Whether a list reveals more of the children than their names, and so needs READ on each of them (KE-301, KE-307).
[[nodiscard]] bool reveals_children(const wire::ReadOperation& list);
[[nodiscard]] bool passes_filter(wire::ListFilter filter, const tree::Stat& stat);

// A znode that a recursive list examines. Its path is `parent` + "/" + `name`. For a child of the root, `parent` is
// empty.
struct Descendant {
  std::string_view parent;
  std::string_view name;
  bool is_readable = false;  // If not, the list omits it and its subtree.
};
// Walks breadth first until `list.limit` readable znodes were visited, or a visit returns false (KE-308).
void visit_descendants(const KeeperTree& view, tree::CredentialsView credentials, const wire::ReadOperation& list,
                       const std::function<bool(const Descendant&)>& visit);

}  // namespace quorate::replica
