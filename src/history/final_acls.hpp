#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <quorate/types.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.hpp"

namespace quorate::history {

struct FinalAclsConfig {
  std::size_t bytes_max = 256U << 20;
  std::uint64_t hash_secret = 0;  // Keys the path hash, so that no client can construct a collision.
};

// An index of the last ACLs of deleted znodes. A deleted znode's earlier changes, and those below it, are shown only to
// callers that its last ACL allows (H-411, H-412). Without the index, each request would have to search the rest of the
// journal for the deletion. A znode needs an entry only if its last ACL was not open, and it ever had children or an
// ACL change.
//
// Missing entries look like a gap to all but the super user, so the index must not fill up before the journal does. To
// save memory, an entry holds a hash instead of the path, and shares its ACL with other entries. Deletions up to
// unknown_through() may have been evicted or never seen.
class FinalAcls {
 public:
  explicit FinalAcls(FinalAclsConfig config = {}) : config_(config) {}
  FinalAcls(FinalAcls&&) = default;  // A copy would point into the original.
  FinalAcls& operator=(FinalAcls&&) = default;

  // Indexes the deletions in a block's body. Those that are already indexed are ignored.
  void add_block(ByteView body);
  void add(std::string_view path, std::int64_t czxid, std::int64_t deleted, const zk::Acl& acl);
  // Adds the entries of `other`, which must have the same configuration. The cost depends on the size of this index,
  // not on that of `other`.
  void merge(FinalAcls other);
  // Call when the changes before `zxid` have expired. Each call frees some of the entries that are no longer needed.
  void forget_before(std::int64_t zxid);
  // Records that deletions up to this zxid may be missing from the index.
  void note_gap(std::int64_t through);

  // Returns the last ACL of the znode with this path and czxid, or null if it has no entry.
  [[nodiscard]] const zk::Acl* find(std::string_view path, std::int64_t czxid) const;
  // Like find(), for the znode that existed at `path` at the time of `zxid`.
  [[nodiscard]] const zk::Acl* find_at(std::string_view path, std::int64_t zxid) const;
  [[nodiscard]] std::int64_t unknown_through() const { return unknown_through_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct AclOrder {
    bool operator()(const zk::Acl& a, const zk::Acl& b) const;
  };
  using Acls = std::map<zk::Acl, std::size_t, AclOrder>;  // Each distinct ACL with its reference count.
  using Key = std::pair<std::uint64_t, std::int64_t>;     // The hash of the path, and the czxid.
  struct Entry {
    Key key;
    std::int64_t deleted = 0;
    Acls::iterator acl;
  };
  // The entries are stored in short sorted vectors, each keyed by a lower bound of its keys. A map node per entry would
  // take twice the memory.
  using Rows = std::map<Key, std::vector<Entry>>;

  void insert(const Key& key, std::int64_t deleted, const zk::Acl& acl);
  // Returns the entry with the highest key not above `key`, or null if that entry is for another path.
  [[nodiscard]] const Entry* newest_up_to(const Key& key) const;
  // Removes the entries deleted before `zxid` from `rows` rows, starting where the last call stopped.
  void sweep(std::int64_t zxid, std::size_t rows);

  FinalAclsConfig config_;
  Acls acls_;
  Rows rows_;  // No row is empty.
  Key swept_until_{};
  std::size_t bytes_ = 0;
  std::int64_t oldest_ = INT64_MAX;  // A lower bound of Entry::deleted.
  std::int64_t newest_ = 0;          // An upper bound of Entry::deleted.
  std::int64_t unknown_through_ = 0;
};

}  // namespace quorate::history
