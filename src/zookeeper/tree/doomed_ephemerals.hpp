#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/tree/store/located.hpp"

namespace quorate::tree {

struct TreeState;
struct ZnodeList;

// The ephemeral znodes of a closing session, with everything needed to delete them. No request is served while they are
// collected, so this class allocates nothing per znode, and looks up a parent only once for consecutive siblings. The
// parents stay valid during the deletion, because a parent is never ephemeral.
class DoomedEphemerals {
 public:
  struct Item {
    std::uint64_t order = 0;  // A sort key: the first 8 bytes after the paths' common prefix.
    std::uint64_t key = 0;
    std::size_t path_offset = 0;
    std::uint32_t path_bytes = 0;
    SlotNumber slot = no_slot;
    Located parent;
  };

  // The items start in creation order, or in snapshot order if the tree was loaded from a snapshot.
  DoomedEphemerals(const TreeState& state, SessionId session);

  // Sorts the items in [first, end) by path.
  void sort(std::size_t first, std::size_t end);
  // Compares two items by path. Both must have been through sort(), which sets Item::order.
  [[nodiscard]] bool precedes(const Item& a, const Item& b) const {
    return a.order != b.order ? a.order < b.order : path(a) < path(b);
  }
  // Returns whether any item is below /zookeeper. Deletions there can change quotas, so their order matters.
  [[nodiscard]] bool has_system_znodes() const { return has_system_znodes_; }
  [[nodiscard]] std::span<const Item> items() const { return items_; }
  [[nodiscard]] std::string_view path(const Item& item) const {
    return {paths_.data() + item.path_offset, item.path_bytes};
  }
  // Prefetches the memory needed to delete the items after `place`, which must not have been deleted yet. That memory
  // is scattered unless the znodes were created in path order.
  void prefetch_beyond(const TreeState& state, std::size_t place) const;

 private:
  void gather(const TreeState& state, const ZnodeList& list);

  std::string paths_;
  std::vector<Item> items_;
  std::size_t shared_bytes_ = 0;  // The length of the common prefix of all paths.
  bool has_system_znodes_ = false;
};

}  // namespace quorate::tree
