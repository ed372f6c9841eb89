#include "zookeeper/replica/members/full_disk_eviction.hpp"

#include <cstdint>
#include <gtest/gtest.h>

namespace quorate::replica {
namespace {

class FullDisk : public ::testing::Test {
 protected:
  // Advances the time, with one write per second from another server if `others_write`. Returns whether to evict
  // clients.
  bool pass_seconds(int seconds, bool is_full, bool others_write) {
    bool evicts = false;
    for (; seconds > 0; --seconds) {
      now_ = after_ms(now_, 1000);
      last_ += others_write ? 1U : 0U;
      evicts = eviction_.update(is_full, Index{last_}, Index{last_}, now_);
    }
    return evicts;
  }

 private:
  FullDiskEviction eviction_;
  MonoTime now_{};
  std::uint64_t last_ = 0;
};

TEST_F(FullDisk, evicts_while_other_servers_keep_writing) {
  EXPECT_FALSE(pass_seconds(20, false, true));
  EXPECT_FALSE(pass_seconds(7, true, true));
  EXPECT_TRUE(pass_seconds(1, true, true));
  EXPECT_TRUE(pass_seconds(29, true, false));
  EXPECT_FALSE(pass_seconds(1, true, false));
  EXPECT_FALSE(pass_seconds(1, true, true)) << "one write after a long pause begins a new series";
}

TEST_F(FullDisk, keeps_clients_if_the_others_stop_writing_too) {
  EXPECT_FALSE(pass_seconds(4, true, true));
  EXPECT_FALSE(pass_seconds(20, true, false));
}

TEST_F(FullDisk, stops_evicting_when_space_returns) {
  ASSERT_TRUE(pass_seconds(10, true, true));
  EXPECT_FALSE(pass_seconds(1, false, true));
}

}  // namespace
}  // namespace quorate::replica
