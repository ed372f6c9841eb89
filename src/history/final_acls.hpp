#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.hpp"

namespace quorate::history {

// The last ACL of each deleted znode that has had children or another ACL, and was not open to everybody in the end.
// Its earlier changes and those below it are shown only to those whom that ACL allows (H-411, H-412), and looking for
// the deletion at each request would mean reading the rest of the journal. All other deleted znodes need no entry.
//
// It holds about 32 MiB at most. What it has had to forget, or has never seen, is covered by unknown_through().
class FinalAcls {
 public:
  // Takes the deletions of a block's body. Those that it has already are ignored.
  void add_block(ByteView body);
  void add(std::string_view path, std::int64_t czxid, std::int64_t deleted, zk::Acl acl);
  void merge(const FinalAcls& other);
  // No change before this zxid can be read any more.
  void forget_before(std::int64_t zxid);
  // Deletions up to this zxid may be missing.
  void note_gap(std::int64_t through);

  // Null if there is no entry.
  [[nodiscard]] const zk::Acl* find(std::string_view path, std::int64_t czxid) const;
  // The same for the znode that had the path at `zxid`.
  [[nodiscard]] const zk::Acl* find_at(std::string_view path, std::int64_t zxid) const;
  [[nodiscard]] std::int64_t unknown_through() const { return unknown_through_; }

 private:
  using Key = std::pair<std::string, std::int64_t>;  // The path and the czxid.
  struct Entry {
    std::shared_ptr<const zk::Acl> acl;  // The znodes of a subtree mostly share one.
    std::int64_t deleted = 0;
    std::size_t bytes = 0;
  };
  using Entries = std::map<Key, Entry>;

  void forget_oldest();

  Entries entries_;
  std::multimap<std::int64_t, Key> by_deletion_;
  std::shared_ptr<const zk::Acl> newest_acl_;
  std::size_t bytes_ = 0;
  std::int64_t unknown_through_ = 0;
};

}  // namespace quorate::history
