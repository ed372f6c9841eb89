#pragma once

// Replays ZooKeeper's changes on a tree during a live migration (M-204). ZooKeeper has already accepted each change, so
// no ACL, version or quota is checked. Any call that would leave the tree inconsistent returns an error and changes
// nothing.

#include <cstdint>
#include <optional>
#include <string_view>

#include "zookeeper/tree/common/stored_stat.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

struct StoredZnode {
  ByteView data;  // Valid until the next change of the tree.
  AclView acl;    // Valid as long as `data`. Empty means world:anyone with all permissions.
  StoredStat stat;
};

class Mirror {
 public:
  explicit Mirror(Tree& tree) : state_(*tree.state_) {}

  [[nodiscard]] static std::optional<StoredZnode> find(const Tree& tree, std::string_view path);

  // Moves the tree's clock forward without using a zxid.
  void advance_time(WallTime time);

  // Adds a znode from a snapshot, or overwrites one of the four built-in znodes. The parent's stat and the quota
  // statistics stay unchanged, and no watch fires.
  Status load(std::string_view path, const StoredZnode& znode);
  // Adds the session, or sets its timeout if it exists.
  Status open_session(const Session& session);

  // These take their zxid from the tree, which the caller has advanced. `parent_cversion` is -1 if it is not known.
  Status create(std::string_view path, ByteView data, AclView acl, std::int64_t owner, std::int32_t parent_cversion,
                WallTime time);
  Status remove(std::string_view path);
  Status set_data(std::string_view path, ByteView data, std::int32_t version, WallTime time);
  Status set_acl(std::string_view path, AclView acl, std::int32_t aversion);

 private:
  TreeState& state_;
};

}  // namespace quorate::tree
