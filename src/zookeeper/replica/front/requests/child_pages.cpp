#include "zookeeper/replica/front/requests/child_pages.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include "support/base/prng.hpp"
#include "support/base/text.hpp"

namespace quorate::replica {
namespace {

// Returns a non-zero id for the sibling order that this connection sees. It differs between connections, even within
// one session. The order cannot change during a connection, because installing a snapshot closes all connections
//
std::int64_t order_of(const Connection& connection) {
  std::uint64_t mixed = 0;
  for (const std::int64_t part : std::to_array<std::int64_t>(
           {raw(connection.session.id), connection.session.generation, raw(connection.opened), connection.port})) {
    mixed = Prng(mixed ^ static_cast<std::uint64_t>(part)).next_u64();
  }
  return static_cast<std::int64_t>(mixed | 1U);
}

// Collects one page of the children that follow `after`. Returns whether it is the last page.
bool gather_page(const tree::Tree& tree, const wire::ChildrenPageRequest& request, std::string_view after,
                 std::vector<std::string_view>& names) {
  const std::size_t bytes_max = std::min(static_cast<std::size_t>(request.bytes), wire::page_bytes_max);
  std::size_t bytes = 0;
  bool is_full = false;
  tree.for_each_child_after(request.path, after, [&](const tree::ChildView& child) {
    bytes += sizeof(std::int32_t) + child.name.size();
    is_full = !names.empty() && (bytes > bytes_max || names.size() == wire::page_names_max);
    if (!is_full) {
      names.push_back(child.name);
    }
    return !is_full;
  });
  return !is_full;
}

}  // namespace

bool has_valid_anchors(const wire::ChildrenPageRequest& request) {
  std::size_t bytes = 0;
  for (const std::string_view name : request.anchors) {
    if (name.empty() || name.contains('/')) {
      return false;
    }
    bytes += request.path.size() + name.size();
  }
  return request.anchors.size() <= 1 || bytes <= wire::page_anchor_bytes_max;
}

wire::ChildrenPageReply page_of_children(const KeeperTree& view, const Connection& connection,
                                         const wire::ChildrenPageRequest& request, const tree::Stat& stat) {
  const tree::Tree& tree = view.stored();
  wire::ChildrenPageReply page{.start = {.order = order_of(connection), .zxid = tree.last_zxid()}, .stat = stat};
  if (view.is_reserved(request.path)) {  // The few discovery znodes always fit into one page.
    view.visit_children(request.path, [&page](std::string_view name, const tree::ZnodeView&) {
      page.names.push_back(name);
      return true;
    });
    page.is_last = true;
    return page;
  }
  // A child that was deleted and created again has moved to the end, so it cannot serve as an anchor.
  const auto was_there_at_start = [&](std::string_view name) {
    const std::optional<tree::ZnodeView> child = tree.find(child_path(request.path, name));
    return child && child->stat.czxid <= request.start.zxid;
  };
  const bool continues = request.start.order == page.start.order;
  std::string_view after;
  if (continues) {
    page.start = request.start;
    const auto anchor = std::ranges::find_if(request.anchors, was_there_at_start);
    page.anchors_gone = static_cast<std::int32_t>(anchor - request.anchors.begin());
    if (anchor != request.anchors.end()) {
      after = *anchor;
    } else if (!request.anchors.empty()) {
      return page;
    }
  }
  page.is_last = gather_page(tree, request, after, page.names);
  // Leave out the children created after the listing began. Otherwise the listing would never end if children are added
  // faster than the client reads them.
  if (continues && !page.names.empty() && !was_there_at_start(page.names.back())) {
    page.names.erase(std::ranges::partition_point(page.names, was_there_at_start), page.names.end());
    page.is_last = true;
  }
  if (page.is_last && view.is_extended_root(request.path)) {
    page.names.push_back(keeper_path.substr(1));
  }
  return page;
}

}  // namespace quorate::replica
