#pragma once

// Carries the ACLs that were tightened after a recovery's data into the first state of its new cluster.

#include <compare>
#include <cstdint>
#include <map>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "zookeeper/journal/journal.hpp"
#include "zookeeper/tree/common/change_sink.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::recovery {

// The last known ACL of each znode whose ACL has been set.
class LatestAcls {
 public:
  // A znode that was created at the same path later, or in another cluster, has another czxid or ctime.
  struct Znode {
    std::string path;
    std::int64_t czxid = 0;
    std::int64_t ctime = 0;

    friend auto operator<=>(const Znode&, const Znode&) = default;
  };
  struct Version {
    std::int32_t aversion = 0;
    zk::Acl acl{};
  };

  // Keeps the version with the highest aversion.
  void add(const Znode& znode, const Version& version);
  void add(const tree::ZnodeChange& change);
  void add(const LatestAcls& more);
  // Adds the changes after `zxid`, and skips the journal's gaps.
  void add(journal::Journal& journal, std::int64_t zxid);

  [[nodiscard]] const std::map<Znode, Version>& all() const { return all_; }

 private:
  std::map<Znode, Version> all_;
};

// Collects the ACLs of a snapshot. Its items may come in any order.
class SnapshotAcls {
 public:
  void add(const tree::SnapshotItem& item);
  [[nodiscard]] LatestAcls finish();

 private:
  struct Name {
    tree::Slot slot{};
    tree::Slot parent{};
    std::string text;
  };

  [[nodiscard]] std::string path_of(tree::Slot slot) const;

  std::vector<Name> names_;
  std::vector<tree::ZnodeImage> changed_;  // Their names and data are not kept.
  std::unordered_map<tree::AclId, zk::Acl> acls_;
};

// Returns the entries of `latest` that are newer than the ACL of the same znode in `kept`, and deny something that it
// permits.
[[nodiscard]] LatestAcls tightened_acls(const tree::Tree& kept, const LatestAcls& latest);

}  // namespace quorate::recovery
