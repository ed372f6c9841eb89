#include "zookeeper/admin/cluster/disk_comparison.hpp"

#include <cstdint>
#include <gtest/gtest.h>
#include <optional>

#include "zookeeper/admin/cluster/cluster_view.hpp"

namespace quorate::admin {
namespace {

// One server's view, second by second.
struct ComparedDisk {
  // Lets a second pass with 20 flushes of this length, and returns what the server announces.
  std::optional<std::uint64_t> flush(std::uint64_t flush_us) {
    for (int count = 0; count < 20; ++count) {
      flushes.record(flush_us);
    }
    return wait(0);
  }
  std::optional<std::uint64_t> wait(std::int64_t waiting_us, std::int64_t milliseconds = 1000) {
    now = after_ms(now, milliseconds);
    return comparison.sample(flushes, waiting_us, now);
  }
  bool is_slow_beside(std::uint64_t peer_us) {
    comparison.note_peer(NodeId{2}, peer_us);
    comparison.compare([](NodeId peer) { return peer == NodeId{2}; });
    return comparison.slow_disk().has_value();
  }

  DiskComparison comparison;
  Histogram flushes;
  MonoTime now{};
};

TEST(DiskComparison, names_a_disk_of_40_ms_after_four_seconds_and_until_it_has_recovered) {
  ComparedDisk disk;
  for (int second = 1; second <= 10; ++second) {
    disk.flush(40'000);
    EXPECT_EQ(disk.is_slow_beside(300), second >= 4) << second;
  }
  const Survey survey{.members = {{.server = NodeId{1},
                                   .report = {.member = MemberReport{.leader = NodeId{1},
                                                                     .is_serving = true,
                                                                     .slow_disk = disk.comparison.slow_disk()}}}}};
  EXPECT_EQ(assess_cluster(survey).state, "degraded");
  EXPECT_TRUE(assess_cluster(survey).summary.starts_with(
      "Server 1 has a slow disk: its log flushes take 40 ms, and those of server 2 take less than 1 ms. "));
  for (int second = 1; second <= 10; ++second) {
    disk.flush(1000);
    EXPECT_EQ(disk.is_slow_beside(300), second < 7) << second;
  }
}

TEST(DiskComparison, names_no_disk_that_is_fast_enough_or_like_the_others) {
  ComparedDisk fast;
  ComparedDisk slow;
  slow.comparison.note_peer(NodeId{3}, 100);  // It does not count.
  for (int second = 0; second < 10; ++second) {
    fast.flush(15'000);
    slow.flush(40'000);
  }
  EXPECT_FALSE(fast.is_slow_beside(100));
  EXPECT_FALSE(slow.is_slow_beside(15'000));
  EXPECT_FALSE(slow.is_slow_beside(UINT64_MAX));
}

TEST(DiskComparison, names_no_disk_when_all_turn_slow_a_second_apart) {
  ComparedDisk first;
  ComparedDisk later;
  std::uint64_t announced_us = 0;
  for (int second = 0; second < 30; ++second) {
    first.flush(second < 10 ? 1000 : 80'000);
    EXPECT_FALSE(first.is_slow_beside(announced_us)) << second;
    announced_us = later.flush(second < 11 ? 1000 : 80'000).value_or(0);
  }
}

TEST(DiskComparison, names_a_disk_that_stalls_often_or_completes_no_flush) {
  ComparedDisk stalling;
  ComparedDisk hung;
  for (int second = 1; second <= 8; ++second) {
    stalling.flushes.record(second % 2 == 0 ? 500'000 : 1000);
    stalling.flush(1000);
    hung.wait(std::int64_t{1'000'000} * second);
    EXPECT_EQ(stalling.is_slow_beside(1000), second == 8) << second;
    EXPECT_EQ(hung.is_slow_beside(1000), second >= 4) << second;
  }
}

TEST(DiskComparison, an_idle_server_announces_nothing_and_forgets_after_five_minutes) {
  ComparedDisk disk;
  for (int second = 0; second < 5; ++second) {
    disk.flush(40'000);
  }
  EXPECT_FALSE(disk.wait(0, 200'000));
  EXPECT_TRUE(disk.is_slow_beside(1000));
  EXPECT_FALSE(disk.wait(0, 101'000));
  EXPECT_FALSE(disk.is_slow_beside(1000));
}

}  // namespace
}  // namespace quorate::admin
