#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "tree/store/located.hpp"

namespace quorate::tree {

struct TreeState;
struct ZnodeList;

// The ephemeral znodes of a session that ends, with all that is needed to delete them. They are gathered while the
// server answers nobody, so this allocates nothing per znode and looks a parent up once per run of siblings. Parents
// stay valid throughout the deletion, because an ephemeral has no children.
class DoomedEphemerals {
 public:
  struct Item {
    std::uint64_t order = 0;  // The first 8 bytes behind what all paths share, which decide most comparisons.
    std::uint64_t key = 0;
    std::size_t path_offset = 0;
    std::uint32_t path_bytes = 0;
    SlotNumber slot = no_slot;
    Located parent;
  };

  // The items are in the order of their creation, or in a snapshot's after it was loaded.
  DoomedEphemerals(const TreeState& state, SessionId session);

  // Sorts the items from `first` to before `end` by their paths.
  void sort(std::size_t first, std::size_t end);
  // Compares the paths of two items that have been in a sort.
  [[nodiscard]] bool precedes(const Item& a, const Item& b) const {
    return a.order != b.order ? a.order < b.order : path(a) < path(b);
  }
  // Whether one is below /zookeeper, where deletions change quotas and so depend on their order.
  [[nodiscard]] bool has_system_znodes() const { return has_system_znodes_; }
  [[nodiscard]] std::span<const Item> items() const { return items_; }
  [[nodiscard]] std::string_view path(const Item& item) const {
    return {paths_.data() + item.path_offset, item.path_bytes};
  }
  // Starts loading the memory that the deletions after item `place` will touch, which is scattered unless the znodes
  // were created in the order of their paths. Those items must not have been deleted yet.
  void prefetch_beyond(const TreeState& state, std::size_t place) const;

 private:
  void gather(const TreeState& state, const ZnodeList& list);

  std::string paths_;
  std::vector<Item> items_;
  std::size_t shared_bytes_ = 0;  // All paths begin with the same so many.
  bool has_system_znodes_ = false;
};

}  // namespace quorate::tree
