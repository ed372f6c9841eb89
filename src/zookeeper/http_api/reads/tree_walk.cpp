#include "zookeeper/http_api/reads/tree_walk.hpp"

#include <optional>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::http_api {

bool SliceTimer::spend(std::size_t bytes) {
  constexpr std::size_t bytes_an_item = 256;
  constexpr std::size_t bytes_between_checks = 16U << 10;
  unchecked_bytes_ += bytes_an_item + bytes;
  if (unchecked_bytes_ >= bytes_between_checks) {
    unchecked_bytes_ = 0;
    is_over_ = clock_.now() >= until_;
  }
  return !is_over_;
}

TreeWalk::TreeWalk(std::string root, Caller caller)
    : root_(std::move(root)), caller_(std::move(caller)), credentials_(caller_.credentials()), directory_(root_) {}

bool TreeWalk::advance(const tree::Tree& tree, SliceTimer& timer) {
  if (!resume(tree)) {
    return false;
  }
  while (step(tree, timer)) {
    if (!timer.spend(directory_.size())) {
      is_paused_ = true;
      position_czxid_ = tree.find(position()).value_or(tree::ZnodeView{}).stat.czxid;
      return true;
    }
  }
  return false;
}

bool TreeWalk::resume(const tree::Tree& tree) {
  const std::optional<tree::ZnodeView> root = tree.find(root_);
  if (!root || !may_read(tree, root_, root->acl)) {
    status_ = caller_.refusal_at(tree, root_);
    return false;
  }
  const std::optional<tree::ZnodeView> znode = tree.find(position());
  if (!is_paused_ ||
      (znode && znode->stat.czxid == position_czxid_ && tree.permits(credentials_, directory_, tree::Right::read))) {
    return true;
  }
  if (++restarts_ > restarts_max) {
    return false;
  }
  directory_ = root_;
  after_.clear();
  forget();
  return true;
}

bool TreeWalk::step(const tree::Tree& tree, SliceTimer& timer) {
  Next next = Next::sibling;
  std::string_view interrupted_at;
  tree.for_each_child_after(directory_, after_, [&](const tree::ChildView& child) {
    next = visit(tree, directory_, child, timer);
    if (next == Next::descend && !(child.has_children && may_read(tree, directory_, child))) {
      next = Next::sibling;
    }
    const bool goes_on = next == Next::sibling && timer.spend(child.name.size());
    interrupted_at = goes_on ? "" : child.name;
    return goes_on;
  });
  if (next == Next::stop) {
    return false;
  }
  if (next == Next::descend) {
    directory_ = child_path(directory_, interrupted_at);
    after_.clear();
  } else if (!interrupted_at.empty()) {
    after_ = interrupted_at;
  } else if (directory_ == root_) {
    is_complete_ = true;
  } else {
    after_ = tree::name_of(directory_);
    directory_.resize(tree::parent_of(directory_).size());
  }
  return !is_complete_;
}

}  // namespace quorate::http_api
