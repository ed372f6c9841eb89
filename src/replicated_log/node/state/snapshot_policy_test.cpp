#include "replicated_log/node/state/snapshot_policy.hpp"

#include <gtest/gtest.h>

namespace quorate::node {
namespace {

TEST(SnapshotPolicy, a_snapshot_is_due_by_the_configured_count_and_again_after_a_failure) {
  NodeConfig config;
  config.snapshot_entries = 100;
  SnapshotPolicy policy(config, [] { return StateSize{}; }, Prng(1));
  int applied = 0;
  for (; applied < 1000 && !policy.is_due(MonoTime{}); ++applied) {
    policy.count_applied({});
  }
  EXPECT_GE(applied, 50);
  EXPECT_LE(applied, 100);
  policy.on_begun();
  EXPECT_FALSE(policy.is_due(MonoTime{}));
  policy.on_failed(MonoTime{});
  EXPECT_FALSE(policy.is_due(after_ms(MonoTime{}, 9999)));
  EXPECT_TRUE(policy.is_due(after_ms(MonoTime{}, 10000)));
}

//
TEST(SnapshotPolicy, a_snapshot_is_urgent_at_twice_its_threshold_or_with_half_of_the_memory) {
  NodeConfig config;
  config.snapshot_entries = 100;
  SnapshotPolicy policy(config, [] { return StateSize{}; }, Prng(1));
  const auto entries_until = [&policy](SnapshotNeed need) {
    int applied = 0;
    for (; applied < 1000 && policy.need(0, MonoTime{}) != need; ++applied) {
      policy.count_applied({});
    }
    return applied;
  };
  const int threshold = entries_until(SnapshotNeed::due);
  EXPECT_EQ(entries_until(SnapshotNeed::urgent), threshold);
  policy.on_installed();
  config.memory_bytes = 1;
  raft::Entry large;
  large.command = Blob::adopt(std::string(8U << 20, 'x'));
  policy.count_applied(large);
  EXPECT_EQ(policy.need(0, MonoTime{}), SnapshotNeed::urgent);
}

TEST(SnapshotPolicy, the_bytes_on_disk_are_bounded_although_the_entries_are_small) {
  constexpr std::uint64_t mebibyte = 1U << 20;
  NodeConfig config;
  StateSize size{.bytes = 1700 * mebibyte};
  const SnapshotPolicy policy(config, [&size] { return size; }, Prng(1));
  EXPECT_EQ(policy.need(383 * mebibyte, MonoTime{}), SnapshotNeed::none);
  EXPECT_EQ(policy.need(768 * mebibyte, MonoTime{}), SnapshotNeed::urgent);
  size.bytes *= 10;
  EXPECT_EQ(policy.need(768 * mebibyte, MonoTime{}), SnapshotNeed::none);
  config.snapshot_log_bytes = 4 * mebibyte;
  EXPECT_EQ(
      SnapshotPolicy(config, [&size] { return size; }, Prng(1)).need(4 * mebibyte, MonoTime{}), SnapshotNeed::urgent);
}

TEST(SnapshotPolicy, a_log_that_exceeds_memory_counts_until_a_snapshot_is_durable) {
  NodeConfig config;
  config.memory_bytes = 1;
  SnapshotPolicy policy(config, [] { return StateSize{}; }, Prng(1));
  const raft::Entry large{.command = Blob::adopt(std::string(1U << 20, 'x'))};
  for (int i = 0; i < 16; ++i) {
    policy.count_applied(large);
  }
  EXPECT_FALSE(policy.blocks_proposals());
  policy.on_begun();
  EXPECT_TRUE(policy.blocks_proposals());
  policy.on_failed(MonoTime{});
  EXPECT_FALSE(policy.blocks_proposals());
  EXPECT_TRUE(policy.is_stuck());
  policy.on_begun();
  policy.on_durable();
  EXPECT_FALSE(policy.log_exceeds_memory());
}

}  // namespace
}  // namespace quorate::node
