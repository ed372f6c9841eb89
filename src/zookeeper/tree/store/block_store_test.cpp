#include "zookeeper/tree/store/block_store.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <gtest/gtest.h>
#include <string_view>
#include <vector>

#include "support/base/prng.hpp"
#include "zookeeper/tree/store/memory_advice.hpp"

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

class BlockStoreWithSystem : public ::testing::Test {
 protected:
  BlockStoreWithSystem() {
    set_memory_advice(nullptr, [](void* start, std::size_t bytes) { std::memset(start, 0, bytes); });
  }
  ~BlockStoreWithSystem() override { set_memory_advice(nullptr, nullptr); }

  void add(std::size_t bytes) {
    blocks.push_back(store.allocate(bytes));
    std::memset(store.address(blocks.back()), mark_of(blocks.back()), store.block_bytes(blocks.back()));
  }
  void keep_one_in(std::uint64_t count) {
    std::erase_if(blocks, [&](SlotNumber block) {
      const bool goes = !prng.chance(1, count);
      if (goes) {
        store.release(block);
      }
      return goes;
    });
  }
  static char mark_of(SlotNumber block) { return static_cast<char>(1 + (block % 100)); }
  bool is_intact() {
    return std::ranges::all_of(blocks, [this](SlotNumber block) {
      return std::string_view(store.address(block), store.block_bytes(block)).find_first_not_of(mark_of(block)) ==
             std::string_view::npos;
    });
  }

  BlockStore store;
  Prng prng{1};
  std::vector<SlotNumber> blocks;
};

TEST_F(BlockStoreWithSystem, a_few_survivors_do_not_keep_the_memory_of_a_cleanup) {  // S-206
  for (int count = 0; count < 40'000; ++count) {
    add(1080);
  }
  const std::size_t full = store.bytes();
  keep_one_in(50);
  for (int count = 0; count < 40'000; ++count) {
    add(980);
  }
  EXPECT_LT(store.bytes(), full + (full / 10));
  EXPECT_TRUE(is_intact());
  keep_one_in(1'000'000);
  for (int call = 0; call < 10; ++call) {
    store.trim();
  }
  EXPECT_LT(store.bytes(), full / 10);
}

TEST_F(BlockStoreWithSystem, counts_as_returned_only_what_a_system_with_large_pages_takes_back) {  // S-206
  constexpr std::size_t page_bytes = 64U << 10;
  static std::size_t returned = 0;
  returned = 0;
  set_memory_advice(
      nullptr,
      [](void* start, std::size_t bytes) {
        EXPECT_EQ((reinterpret_cast<std::uintptr_t>(start) | bytes) % page_bytes, 0U);
        returned += bytes;
        std::memset(start, 0, bytes);
      },
      page_bytes);
  store = BlockStore();
  for (int count = 0; count < 40'000; ++count) {
    add(1080);
  }
  const std::size_t full = store.bytes();
  keep_one_in(50);
  for (int call = 0; call < 10; ++call) {
    store.trim();
  }
  EXPECT_GT(returned, full / 10);
  EXPECT_EQ(store.bytes(), full - returned);
  for (int count = 0; count < 39'000; ++count) {
    add(1080);
  }
  EXPECT_LE(store.bytes(), full);
  EXPECT_TRUE(is_intact());
}

TEST_F(BlockStoreWithSystem, returned_pages_hold_no_live_block_and_are_used_again) {
  for (int round = 0; round < 30; ++round) {
    const std::size_t bytes = std::array<std::size_t, 4>{64, 200, 1080, 2048}.at(prng.below(4));
    for (std::size_t total = 0; total < (8U << 20); total += bytes) {
      add(bytes);
    }
    keep_one_in(2 + prng.below(100));
    for (std::uint64_t calls = prng.below(4); calls > 0; --calls) {
      store.trim();
    }
    ASSERT_TRUE(is_intact()) << round;
    ASSERT_GE(store.bytes(), store.live_bytes());
  }
  EXPECT_LT(store.chunk_count(), 30U);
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
