#pragma once

// The pages of getChildrenPage (S-225). The server keeps nothing between two pages, and a page costs about its size.
//
// This rests on the order of siblings in the tree: a child keeps its place while it exists, and new ones come last.
// Replicas do not agree on that order, and a snapshot does not keep it, so it holds for one connection.

#include <cstddef>

#include "replica/front/connections/connection.hpp"
#include "replica/front/keeper/keeper_tree.hpp"
#include "wire/zookeeper/children_page.hpp"

namespace quorate::replica {

// Whether the anchors are names, and within their limits. A path among them would lead past the directory's ACL.
[[nodiscard]] bool has_valid_anchors(const wire::ChildrenPageRequest& request);

// The page of a valid request whose znode exists and has `stat`. Its names are valid until the tree changes.
[[nodiscard]] wire::ChildrenPageReply page_of_children(const KeeperTree& view, const Connection& connection,
                                                       const wire::ChildrenPageRequest& request,
                                                       const tree::Stat& stat);

}  // namespace quorate::replica
