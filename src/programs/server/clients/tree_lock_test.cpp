#include "programs/server/clients/tree_lock.hpp"

#include <atomic>
#include <gtest/gtest.h>
#include <thread>
#include <vector>

namespace quorate::server {
namespace {

// Both sides come through, however much the other one does, and no reader sees half of a change.
TEST(tree_lock, readers_see_whole_changes_and_nobody_starves) {
  constexpr int rounds = 20'000;
  TreeLock lock(true);
  int one = 0;
  int other = 0;
  std::atomic<int> halves{0};
  std::vector<std::thread> readers;
  for (int reader = 0; reader < 3; ++reader) {
    readers.emplace_back([&] {
      int newest = 0;
      for (int round = 0; round < rounds; ++round) {
        const TreeLock::Reading reading(lock);
        halves += one != other || one < newest ? 1 : 0;
        newest = one;
      }
    });
  }
  for (int round = 0; round < rounds; ++round) {
    const TreeLock::Writing writing(lock);
    ++one;
    ++other;
  }
  for (std::thread& reader : readers) {
    reader.join();
  }
  EXPECT_EQ(halves, 0);
}

TEST(tree_lock, readers_do_not_wait_for_each_other) {
  TreeLock lock(true);
  const TreeLock::Reading first(lock);
  const TreeLock::Reading second(lock);
  SUCCEED();
}

}  // namespace
}  // namespace quorate::server
