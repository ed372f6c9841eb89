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

// What may exist where znodes are written.
enum class Existing : std::uint8_t {
  refused,         // The root must be new.
  equal,           // A znode may exist with the data and the ACL that it is to get.
  equal_or_blank,  // The root may also be empty and open to everybody.
  overwritten,
  only_root,  // As equal_or_blank, but only the root may exist, with the data and the version that it is to get.
};

struct DestinationOptions {
  Existing existing = Existing::equal;
  bool creates_parents = false;  // They are empty and open to everybody.
  // If set, a new znode that has no ACL gets that of its parent, and otherwise one that is open to everybody. It
  // returns the ACL of an existing znode with its password hashes, which the session may not be allowed to read.
  std::function<zk::Result<zk::Acl>(const std::string& path)> whole_acl_of{};
};

// Compares znodes that are to be written with those that exist, and plans the writes. It changes no znode.
class Destination : Machine<void> {
 public:
  // `znodes` has their full paths and is not empty. An image without an ACL leaves that of an existing znode alone.
  Destination(Context& context, history::Subtree znodes, DestinationOptions options);

  // Errors: no_node for a missing parent; node_exists; no_auth for a znode that cannot be compared; those of the
  // client.
  void compare(zk::Callback<void> done);

  // These are valid after compare().

  // It has one write for each znode and each missing parent, in the order of znodes().
  [[nodiscard]] Plan& plan() { return plan_; }
  [[nodiscard]] const Plan& plan() const { return plan_; }
  [[nodiscard]] history::Subtree& znodes() { return znodes_; }
  [[nodiscard]] std::size_t missing_parents() const { return missing_parents_; }
  // Whether the write at this position has the ACL of its parent, which is not the caller's to change.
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
  std::deque<zk::ZnodeImage> present_;  // Without their data.
  std::vector<bool> inherits_acl_;
};

}  // namespace quorate::subtree
