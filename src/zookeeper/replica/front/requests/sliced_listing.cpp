#include "zookeeper/replica/front/requests/sliced_listing.hpp"

#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {
namespace {

// Returns twice the number of deleted children. The cversion is creations plus deletions, and the number of children is
// creations minus deletions (protocol 4.2).
std::uint32_t deletions_below(const tree::Stat& stat) {
  return static_cast<std::uint32_t>(stat.cversion) - static_cast<std::uint32_t>(stat.num_children);
}

}  // namespace

SlicedListing::SlicedListing(const tree::ZnodeView& directory, std::shared_ptr<std::size_t> total_bytes)
    : czxid_(directory.stat.czxid),
      deletions_(deletions_below(directory.stat)),
      reserved_bytes_(static_cast<std::size_t>(directory.stat.num_children) * sizeof(std::int32_t) +
                      directory.child_name_bytes),
      total_bytes_(std::move(total_bytes)) {
  *total_bytes_ += reserved_bytes_;
  encoded_.reserve(reserved_bytes_);
}

bool SlicedListing::is_valid(const tree::ZnodeView& directory) const {
  return directory.stat.czxid == czxid_ && deletions_below(directory.stat) == deletions_;
}

std::size_t SlicedListing::advance(const tree::Tree& tree, std::string_view path) {
  const std::size_t before = encoded_.size();
  const std::size_t end = count_ + slice_names;
  std::string_view last = last_name_;
  const bool is_found = tree.for_each_child_after(path, last_name_, [&](const tree::ChildView& child) {
    wire::Writer(encoded_).write_string(child.name);
    last = child.name;
    return ++count_ < end;
  });
  ensure(is_found, "no child of a valid listing has been deleted");
  last_name_ = std::string(last);
  return encoded_.size() - before;
}

}  // namespace quorate::replica
