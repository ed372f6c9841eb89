#pragma once

// Builds the pages of getChildrenPage (S-225). The server keeps no state between pages, and the cost of a page is
// proportional to its size.
//
// Paging relies on the order of siblings in the tree: a child keeps its place while it exists, and new children come
// last. That order differs between replicas and is not kept by snapshots, so a listing is valid only within one
// connection.

#include "zookeeper/replica/front/connections/connection.hpp"
#include "zookeeper/replica/front/keeper/keeper_tree.hpp"
#include "zookeeper/wire/zookeeper/children_page.hpp"

namespace quorate::replica {

// Whether the anchors (the children after which the page may start) are plain names within the size limits. An anchor
// with a slash could reach znodes that the directory's ACL does not cover.
[[nodiscard]] bool has_valid_anchors(const wire::ChildrenPageRequest& request);

// Returns the page for a valid request. The znode must exist, and `stat` is its stat. The names are valid until the
// tree changes.
[[nodiscard]] wire::ChildrenPageReply page_of_children(const KeeperTree& view, const Connection& connection,
                                                       const wire::ChildrenPageRequest& request,
                                                       const tree::Stat& stat);

}  // namespace quorate::replica
