#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/routes/caller.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::http_api {

// Tells a loop over many small items when its slice is over, without reading the clock for each.
class SliceTimer {
 public:
  SliceTimer(const Clock& clock, MonoTime until) : clock_(clock), until_(until) {}

  // Counts an item for which `bytes` were read. Returns false once the time slice is over.
  bool spend(std::size_t bytes);
  [[nodiscard]] bool is_over() const { return is_over_; }

 private:
  const Clock& clock_;
  MonoTime until_;
  std::size_t unchecked_bytes_ = 0;
  bool is_over_ = false;
};

// A depth-first walk below a znode that can pause, while the tree changes. It lists only znodes that the caller may
// read. A complete walk has visited every znode that existed throughout. Its position is a znode: if that is deleted
// during a pause, the walk starts again, and after `restarts_max` times it ends incomplete.
class TreeWalk : private Immovable {
 public:
  static constexpr int restarts_max = 8;

  TreeWalk(std::string root, Caller caller);
  virtual ~TreeWalk() = default;

  // Returns true if the time slice has ended with work left.
  bool advance(const tree::Tree& tree, SliceTimer& timer);

  [[nodiscard]] const std::string& root() const { return root_; }
  // Returns no_node or no_auth if the root cannot be listed, and ok otherwise.
  [[nodiscard]] tree::Status status() const { return status_; }
  [[nodiscard]] bool is_complete() const { return is_complete_; }

 protected:
  enum class Next : std::uint8_t { sibling, descend, stop };

  // `descend` is obeyed if the child has children and the caller may read it. `stop` ends the walk incomplete.
  virtual Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child,
                     SliceTimer& timer) = 0;
  // Called when the walk restarts. It must discard the results so far.
  virtual void forget() = 0;

  [[nodiscard]] bool may_read(const tree::Tree& tree, std::string_view path, tree::AclId acl) const {
    return may_use(tree, credentials_, path, acl, tree::permission::read);
  }
  [[nodiscard]] bool may_read(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child) const {
    return may_read_child(tree, credentials_, parent, child.name, child.acl);
  }

 private:
  bool resume(const tree::Tree& tree);
  // Continues with the children of directory_. Returns false when the walk has ended.
  bool step(const tree::Tree& tree, SliceTimer& timer);
  [[nodiscard]] std::string position() const { return after_.empty() ? directory_ : child_path(directory_, after_); }

  const std::string root_;
  const Caller caller_;
  const std::vector<tree::Identity> credentials_;  // These point into caller_.
  std::string directory_;
  std::string after_;  // The child of directory_ that was visited last, or empty.
  bool is_paused_ = false;
  // Detects that the znode at the position was recreated during a pause, which moves it among its siblings.
  Zxid position_czxid_{};
  int restarts_ = 0;
  tree::Status status_ = tree::Status::ok;
  bool is_complete_ = false;
};

}  // namespace quorate::http_api
