#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/subtree/walk.hpp"

namespace quorate::subtree {

struct AclChangeOptions {
  std::string root{};
  zk::Acl acl{};
  std::int32_t aversion = zk::any_version;  // The expected ACL version of the root.
  std::int64_t czxid = -1;                  // The expected czxid of the root, or -1 for any.
  bool is_recursive = true;
  bool is_dry_run = false;
  std::string skip{};  // A subtree to leave out.
  std::size_t znodes_max = SIZE_MAX;
  // The plan_id() of a dry run. If set, each znode must still be as it was then, and its setACL checks that.
  std::optional<std::uint64_t> plan{};
};

// Sets the ACL of a subtree's znodes, children first (U-502). It is not atomic, but nothing is changed unless the root
// is as expected, the server accepts the ACL, and the session may administer every znode.
class AclChange : Machine<zk::Stat> {
 public:
  AclChange(Context& context, AclChangeOptions options) : Machine(context), options_(std::move(options)) {}

  // Passes the root's stat to `done`. Fails with no_node, no_auth, bad_version, invalid_acl, limit_reached, or an error
  // from the client library.
  void start(zk::Callback<zk::Stat> done);

  // The number of znodes that get the ACL.
  [[nodiscard]] std::size_t size() const { return paths_.size(); }
  // Identifies those znodes and the versions of their ACLs.
  [[nodiscard]] std::uint64_t plan_id() const { return plan_id_; }
  [[nodiscard]] bool has_written() const { return has_written_; }

 private:
  void list_paths();
  void read_acls();
  zk::Result<void> take_acl(std::size_t position, const zk::Result<zk::NodeAcl>& found);
  void try_permissions();
  // Calls `next` unless the root has been deleted or recreated.
  void check_root(client::Task next);
  void write();
  void write_root();

  const AclChangeOptions options_;
  std::optional<Walk> walk_;
  std::vector<std::string> paths_;       // The paths of the znodes to change, parents first.
  std::set<std::size_t> unlisted_;       // The indexes in paths_ of the znodes whose children the session may not list.
  std::vector<std::int64_t> czxids_;     // The czxid that each of those znodes must have, or -1 for any.
  std::vector<std::int32_t> aversions_;  // The same for the ACL version.
  std::uint64_t plan_id_ = 0;
  std::set<std::string> known_acls_;
  std::vector<std::size_t> tried_;  // For each distinct ACL, the index of one znode on which the permission is tested.
  zk::Stat root_stat_;
  std::vector<std::size_t> value_bytes_;  // The length of the value of each znode in paths_.
  bool has_written_ = false;
};

}  // namespace quorate::subtree
