#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "tree/state.hpp"

namespace quorate::tree {

// The ephemeral znodes of a session that ends, in the order of their paths, with all that is needed to delete them.
// One log entry deletes them all while the server answers nobody, so this allocates nothing per znode and looks a
// parent up once per run of siblings. Parents stay valid throughout, because an ephemeral has no children.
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

  DoomedEphemerals(const TreeState& state, SessionId session);

  [[nodiscard]] std::span<const Item> items() const { return items_; }
  [[nodiscard]] std::string_view path(const Item& item) const {
    return {paths_.data() + item.path_offset, item.path_bytes};
  }
  // Starts loading the memory that the deletions after item `place` will touch, which is scattered unless the znodes
  // were created in the order of their paths. Those items must not have been deleted yet.
  void prefetch_beyond(const TreeState& state, std::size_t place) const;

 private:
  void gather(const TreeState& state, const ZnodeList& list);
  void sort();

  std::string paths_;
  std::vector<Item> items_;
};

}  // namespace quorate::tree
