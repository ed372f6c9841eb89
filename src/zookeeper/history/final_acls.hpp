#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <quorate/types.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "support/base/bytes.hpp"

namespace quorate::history {

struct FinalAclsConfig {
  std::size_t bytes_max = 256U << 20;
  std::uint64_t hash_secret = 0;  // The secret key for hashing paths, which keeps clients from constructing collisions.
};

// An index of the ACLs that znodes had when they were deleted.
//
// That last ACL decides who may see the history of a deleted znode and of its descendants (H-411, H-412). Without the
// index, each request would have to search the journal for the deletion. Two kinds of znodes need no entry: those whose
// last ACL was open to everyone, and those that never had a child or an ACL change.
//
// The index may lack deletions up to the zxid unknown_through(), because they were evicted or never seen. Only the
// super user can still read the affected history, and other callers see a gap. The index should therefore not fill up
// before the journal does. To keep entries small, they store a hash instead of the path, and share equal ACLs.
class FinalAcls {
 public:
  explicit FinalAcls(FinalAclsConfig config = {}) : config_(config) {}
  FinalAcls(FinalAcls&&) = default;  // Move-only, because the entries hold iterators into `acls_`.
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
  // The entries are stored in short sorted vectors, called rows, because a map node per entry would take twice the
  // memory. A row's key in this map is a lower bound of the keys of its entries.
  using Rows = std::map<Key, std::vector<Entry>>;

  void insert(const Key& key, std::int64_t deleted, const zk::Acl& acl);
  // Returns the entry with the highest key not above `key`, or null if that entry is for another path.
  [[nodiscard]] const Entry* newest_up_to(const Key& key) const;
  // Removes the entries of znodes that were deleted before `zxid`. One call visits `rows` of the vectors in `rows_`,
  // starting where the previous call stopped.
  void sweep(std::int64_t zxid, std::size_t rows);

  FinalAclsConfig config_;
  Acls acls_;
  Rows rows_;  // All entries, sorted by key. None of the vectors is empty.
  Key swept_until_{};
  std::size_t bytes_ = 0;
  std::int64_t oldest_ = INT64_MAX;  // A lower bound of Entry::deleted.
  std::int64_t newest_ = 0;          // An upper bound of Entry::deleted.
  std::int64_t unknown_through_ = 0;
};

}  // namespace quorate::history
