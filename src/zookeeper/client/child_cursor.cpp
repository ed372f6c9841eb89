#include "zookeeper/client/child_cursor.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorate::client {

wire::ChildrenPageRequest ChildCursor::next_request(std::string_view server_path, std::size_t request_bytes_max,
                                                    std::size_t reply_bytes_max) const {
  constexpr std::size_t anchor_bytes_max = 32U << 10;
  // Half of each limit leaves room for the other fields.
  const std::size_t page_bytes = std::min({page_bytes_, wire::page_bytes_max, reply_bytes_max / 2});
  wire::ChildrenPageRequest request{
      .path = server_path, .bytes = static_cast<std::int32_t>(page_bytes), .start = start_};
  std::size_t bytes = 0;
  for (auto name = trail_.rbegin(); name != trail_.rend() && request.anchors.size() < anchors_wanted_; ++name) {
    bytes += sizeof(std::int32_t) + server_path.size() + name->size();
    if (!request.anchors.empty() && bytes > std::min(anchor_bytes_max, request_bytes_max / 2)) {
      break;
    }
    request.anchors.emplace_back(*name);
  }
  return request;
}

zk::Result<zk::Children> ChildCursor::accept(zk::Result<ReceivedPage> page) {
  if (!page) {
    return std::unexpected(std::move(page.error()));
  }
  zk::Children& children = page->children;
  if (czxid_.value_or(children.stat.czxid) != children.stat.czxid) {
    return zk::error(zk::Code::no_node, path_ + ": the znode was deleted while its children were listed");
  }
  const bool continues = page->start == start_;
  if (page->anchors_gone > (continues ? trail_.size() : 0) ||
      (!page->is_last && children.names.empty() && page->anchors_gone == 0)) {
    return zk::error(zk::Code::marshalling_error, path_ + ": the server's page does not continue the listing");
  }
  czxid_ = children.stat.czxid;
  if (!continues) {
    std::ranges::move(std::exchange(trail_, {}), std::inserter(earlier_, earlier_.end()));
    start_ = page->start;
  }
  trail_.resize(trail_.size() - page->anchors_gone);
  anchors_wanted_ = children.names.empty() ? wire::page_anchors_max : anchors_min;
  is_complete_ = page->is_last;
  if (!is_complete_) {
    trail_.insert(trail_.end(), children.names.begin(), children.names.end());
  }
  std::erase_if(children.names, [this](const std::string& name) { return earlier_.contains(name); });
  if (is_complete_) {
    trail_.clear();
    earlier_.clear();
  }
  return std::move(children);
}

}  // namespace quorate::client
