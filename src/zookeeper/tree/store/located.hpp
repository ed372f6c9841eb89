#pragma once

#include <cstdint>

#include "zookeeper/tree/store/block_store.hpp"

namespace quorate::tree {

// A znode's slot together with its path's key, because znodes do not store their keys.
struct Located {
  SlotNumber slot = no_slot;
  std::uint64_t key = 0;
};

}  // namespace quorate::tree
