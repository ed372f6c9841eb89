#include "tree/store/block_store.hpp"

#include <algorithm>
#include <cstring>
#include <gtest/gtest.h>
#include <vector>

#include "base/prng.hpp"

namespace quorate::tree {
namespace {

// What each znode's value does that counts something: nobody may pay for the sizes that it had.
TEST(block_store, blocks_that_grow_together_leave_their_memory_to_each_other) {
  BlockStore store;
  std::vector<SlotNumber> blocks;
  for (int count = 0; count < 30'000; ++count) {
    blocks.push_back(store.allocate(100));
  }
  for (std::size_t bytes = 108; bytes <= 400; bytes += 8) {
    for (SlotNumber& block : blocks) {
      const SlotNumber larger = store.allocate(bytes);
      store.release(block);
      block = larger;
    }
  }
  EXPECT_LT(store.bytes(), store.live_bytes() + store.live_bytes() / 2);
}

TEST(block_store, keeps_apart_what_lives_whatever_is_released_in_between) {
  struct Block {
    SlotNumber slot;
    std::size_t bytes;
    char mark;
  };
  BlockStore store;
  Prng prng(1);
  std::vector<Block> live;
  for (int step = 0; step < 100'000; ++step) {
    // Grows, and shrinks to next to nothing, so that chunks become empty.
    const bool is_growing = step / 12'500 % 2 == 0;
    if (live.empty() || prng.chance(is_growing ? 3 : 1, 4)) {
      const std::size_t bytes = 64 + 64 * prng.below(31);
      const Block block{.slot = store.allocate(bytes), .bytes = bytes, .mark = static_cast<char>(prng.below(256))};
      ASSERT_GE(store.block_bytes(block.slot), bytes);
      std::memset(store.address(block.slot), block.mark, bytes);
      live.push_back(block);
    } else {
      std::swap(live[prng.below(live.size())], live.back());
      const Block& block = live.back();
      const char* const begin = store.address(block.slot);
      ASSERT_TRUE(std::all_of(begin, begin + block.bytes, [&block](char each) { return each == block.mark; }));
      store.release(block.slot);
      live.pop_back();
    }
  }
  std::vector<bool> is_live(store.chunk_count() << BlockStore::position_bits, false);
  for (const Block& block : live) {
    ASSERT_FALSE(is_live[block.slot]);
    is_live[block.slot] = true;
    ASSERT_LT(block.slot & ((1U << BlockStore::position_bits) - 1),
              store.used(block.slot >> BlockStore::position_bits));
  }
}

}  // namespace
}  // namespace quorate::tree
