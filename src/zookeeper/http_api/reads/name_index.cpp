#include "zookeeper/http_api/reads/name_index.hpp"

#include "support/base/text.hpp"

namespace quorate::http_api {
namespace {

constexpr std::size_t indexed_names_min = 2000;
constexpr std::size_t index_bytes_max = 128U << 20;
constexpr std::size_t index_node_bytes = 80;

}  // namespace

Caller unrestricted_caller() {
  return {.ip = {}, .identity = replica::VerifiedIdentity{.scheme = "digest", .id = {}, .is_super = true}};
}

bool NameIndex::suits(std::size_t names) {
  return names >= indexed_names_min && names <= index_bytes_max / index_node_bytes;
}

NameIndex::NameIndex(const ReadExtent& extent)
    : TreeWalk(extent.root, unrestricted_caller()), is_recursive_(extent.depth == ReadExtent::Depth::subtree) {}

bool NameIndex::build(const tree::Tree& tree, SliceTimer& timer) {
  has_ended_ = has_ended_ || !advance(tree, timer);
  return !has_ended_;
}

bool NameIndex::follow(std::string_view name, tree::ChangeType type) {
  if (type == tree::ChangeType::created && !name.empty()) {
    add(name);
  }
  deletions_ += type == tree::ChangeType::deleted ? 1U : 0U;
  return deletions_ <= (names_.size() / 2) + indexed_names_min;
}

TreeWalk::Next NameIndex::visit(const tree::Tree& /*tree*/, std::string_view parent, const tree::ChildView& child,
                                SliceTimer& /*timer*/) {
  add(relative_name(root(), child_path(parent, child.name)));
  if (bytes_ > index_bytes_max) {
    return Next::stop;
  }
  return is_recursive_ ? Next::descend : Next::sibling;
}

// Sequential names arrive in order, so the hint usually saves the search.
void NameIndex::add(std::string_view name) {
  const std::size_t before = names_.size();
  names_.emplace_hint(names_.end(), name);
  bytes_ += names_.size() > before ? index_node_bytes + name.size() : 0;
}

}  // namespace quorate::http_api
