#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "history/net_changes.hpp"
#include "subtree/context.hpp"
#include "subtree/steps.hpp"

namespace quorate::subtree {

// The policy for znodes that already exist at the destination.
enum class Existing : std::uint8_t {
  refused,         // The root must be new.
  equal,           // A znode may exist if it already has the wanted data and ACL.
  equal_or_blank,  // Like `equal`, but the root may also exist with no data and an open ACL.
  overwritten,
  only_root,  // Like equal_or_blank, but only the root may exist, and it must have the wanted data and version.
};

struct DestinationOptions {
  Existing existing = Existing::equal;
  bool creates_parents = false;  // Create missing parents, with no data and an open ACL.
  // Returns an existing znode's ACL including the password hashes, which the session may not be allowed to read. If
  // this is set, a new znode without an ACL inherits its parent's. Otherwise it gets an open ACL.
  std::function<zk::Result<zk::Acl>(const std::string& path)> whole_acl_of{};
};

// Compares znodes that are to be written with those that exist, and plans the writes. It changes no znode.
class Destination : Machine<void> {
 public:
  // `znodes` is keyed by full path and must not be empty. If an image has no ACL, an existing znode keeps its own.
  Destination(Context& context, history::Subtree znodes, DestinationOptions options);

  // Errors: no_node for a missing parent; node_exists; no_auth for a znode that cannot be compared; those of the
  // client.
  void compare(zk::Callback<void> done);

  // The following methods are valid after compare().
  // The plan has one write for each znode and each missing parent, in the order of znodes().
  [[nodiscard]] Plan& plan() { return plan_; }
  [[nodiscard]] const Plan& plan() const { return plan_; }
  [[nodiscard]] history::Subtree& znodes() { return znodes_; }
  [[nodiscard]] std::size_t missing_parents() const { return missing_parents_; }
  // Whether the write at this position inherits its parent's ACL. The caller must not add to such an ACL.
  [[nodiscard]] bool inherits_acl(std::size_t position) const { return inherits_acl_[position]; }

 private:
  void find_parent(std::string path);
  void read_existing();
  zk::Result<void> take_existing(std::size_t position, zk::Result<client::WholeZnode> found);
  zk::Result<void> complete_plan();

  history::Subtree znodes_;
  const DestinationOptions options_;
  const std::string root_;
  std::size_t missing_parents_ = 0;
  bool has_root_ = false;
  bool is_root_blank_ = false;
  Plan plan_;
  std::deque<zk::ZnodeImage> present_;  // The znodes that already exist, without their data.
  std::vector<bool> inherits_acl_;
};

}  // namespace quorate::subtree
