#include <memory>
#include <quorate/client.hpp>

#include "zookeeper/client/child_cursor.hpp"

namespace quorate::zk {

ChildListing::ChildListing(std::string_view path, std::size_t page_bytes)
    : cursor_(std::make_shared<client::ChildCursor>(path, page_bytes)) {}

bool ChildListing::is_complete() const {
  return cursor_->is_complete();
}

}  // namespace quorate::zk
