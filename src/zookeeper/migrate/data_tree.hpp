#pragma once

// ZooKeeper's replicated state as its files describe it: znodes with their stored stats, ACLs and sessions. The
// functions that modify it are idempotent, so that a log can be replayed over a fuzzy snapshot (zookeeper-files.md
// 5.3).

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "zookeeper/tree/acl/acl.hpp"
#include "zookeeper/wire/migration/transaction.hpp"
#include "zookeeper/wire/migration/tree_digest.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::migrate {

using tree::StoredStat;
using wire::Charset;
using wire::epoch_of;
using wire::Stamp;

// A placeholder for an ACL that a znode refers to, but that the snapshot's ACL table lacks (zookeeper-files.md 5.4).
inline constexpr tree::AclId unknown_acl{UINT32_MAX};

struct Znode {
  std::string_view path;  // Empty for the root.
  ByteView data;
  StoredStat stat;
  tree::AclId acl{};
  std::uint32_t parent = 0;  // The parent's index in DataTree::znodes(). Parents precede their children.
  bool is_deleted = false;
};

// Loading allocates nothing per znode: paths and data point into the snapshot's bytes, and deleted znodes are only
// flagged, not removed.
class DataTree {
 public:
  // Creates an empty tree, without even a root. `secret` is the key for hashing znode names.
  explicit DataTree(std::uint64_t secret) : secret_(secret) {}

  // Takes ownership of a buffer that znodes will point into.
  ByteView adopt(std::string&& bytes);
  // Reads a vector<ACL>. If the list is too large for Quorate, `reader` is marked as failed.
  tree::AclId read_acl(wire::Reader& reader);
  // Returns the id of `acl`. An empty list becomes the open ACL, because ZooKeeper treats it as allowing everything.
  tree::AclId intern(tree::AclView acl) { return acl.empty() ? tree::open_acl : acls_.intern(acl); }

  // Adds a znode from a snapshot, after its parent. `path` and `data` must outlive the tree. Errors: corrupt.
  Result<void> add(std::string_view path, ByteView data, tree::AclId acl, const StoredStat& stat);
  // Adds those of /, /zookeeper, /zookeeper/quota and /zookeeper/config that are missing.
  void add_system_znodes();

  // These replay transactions, and copy their arguments. `parent_cversion` is -1 if the log does not have it.
  void create(std::string_view path, ByteView data, tree::AclId acl, std::int64_t owner, std::int32_t parent_cversion,
              Stamp stamp);
  void remove(std::string_view path, std::int64_t zxid);
  void set_data(std::string_view path, ByteView data, std::int32_t version, Stamp stamp);
  void set_acl(std::string_view path, tree::AclId acl, std::int32_t aversion);
  void open_session(std::int64_t id, std::int32_t timeout_ms) { sessions_[id] = timeout_ms; }
  void close_session(std::int64_t id, std::int64_t zxid);

  // Marks the descendants of deleted znodes as deleted too. Call it after the last change, before reading znodes().
  void prune();
  // Returns null if there is no such znode. The root's path may be given as "" or "/".
  [[nodiscard]] Znode* find(std::string_view path);
  [[nodiscard]] std::optional<std::uint32_t> position_of(std::string_view path) const;
  // Returns a copy of `bytes` that lives as long as the tree.
  ByteView keep(ByteView bytes);

  [[nodiscard]] std::deque<Znode>& znodes() { return znodes_; }
  [[nodiscard]] const std::deque<Znode>& znodes() const { return znodes_; }
  [[nodiscard]] tree::AclTable& acls() { return acls_; }
  [[nodiscard]] const tree::AclTable& acls() const { return acls_; }
  [[nodiscard]] const std::map<std::int64_t, std::int32_t>& sessions() const { return sessions_; }  // Timeouts by id.
  // The owner field holds either a session id or an encoded TTL, and some session ids look like a TTL. So the owner has
  // to be looked up among the sessions.
  [[nodiscard]] bool is_ephemeral(const Znode& znode) const { return sessions_.contains(znode.stat.owner); }
  // create() skips a znode whose parent does not exist. This returns the paths of such parents, except those that a
  // later transaction deleted. After the replay, the set is empty unless data is missing.
  [[nodiscard]] const std::set<std::string, std::less<>>& missing_parents() const { return missing_parents_; }
  // ZooKeeper's tree digest, version 2.
  [[nodiscard]] std::uint64_t digest(Charset charset) const;
  [[nodiscard]] bool has_only_ascii_paths() const;

 private:
  struct Child {
    std::string_view name;
    std::uint32_t parent = 0;
    std::uint64_t hash = 0;  // The hash of `name` and `parent`, cached to make rehashing cheap.

    friend bool operator==(const Child&, const Child&) = default;
  };
  struct ChildHash {
    std::size_t operator()(const Child& child) const { return child.hash; }
  };

  [[nodiscard]] Child child(std::uint32_t parent, std::string_view name) const;
  bool append(const Znode& znode);

  std::uint64_t secret_;
  std::deque<std::string> storage_;
  std::string* chunk_ = nullptr;  // The element of storage_ that keep() appends to.
  std::deque<Znode> znodes_;
  boost::unordered_flat_map<Child, std::uint32_t, ChildHash> children_;
  tree::AclTable acls_;
  std::vector<tree::AclEntry> acl_scratch_;
  std::map<std::int64_t, std::int32_t> sessions_;
  // For each owner, the indexes of its znodes in `znodes_`, including deleted ones.
  std::map<std::int64_t, std::vector<std::uint32_t>> owned_;
  std::set<std::string, std::less<>> missing_parents_;
};

}  // namespace quorate::migrate
