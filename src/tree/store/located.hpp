#pragma once

#include <cstdint>

#include "tree/store/block_store.hpp"

namespace quorate::tree {

// A znode and its path's key, which no znode stores.
struct Located {
  SlotNumber slot = no_slot;
  std::uint64_t key = 0;
};

}  // namespace quorate::tree
