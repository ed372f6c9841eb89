// Tests when a member restarts to free its log's volume.

#include "replicated_log/host/disk/space_watch.hpp"

#include <gtest/gtest.h>

namespace quorate::host {
namespace {

class FullLogVolume : public ::testing::Test {
 protected:
  [[nodiscard]] bool restarts() const { return needs_restart_for_space(stuck, free_for_snapshots); }

  SpaceWait stuck{.lacks_segment = true,
                  .lacks_committed = true,
                  .is_ahead = true,
                  .is_saving = true,
                  .staged_bytes = 1000,
                  .snapshot_bytes = 5U << 20};
  std::uint64_t free_for_snapshots = 1U << 30;
};

TEST_F(FullLogVolume, a_member_restarts_if_its_snapshot_and_its_flush_wait_for_each_other) {
  EXPECT_TRUE(restarts());
  stuck.lacks_segment = false;
  EXPECT_FALSE(restarts()) << "the disk is only slow";
}

TEST_F(FullLogVolume, a_member_that_is_not_ahead_restarts_only_for_a_large_flush_and_after_its_snapshot) {
  stuck.is_ahead = false;
  stuck.is_saving = false;
  EXPECT_FALSE(restarts());
  stuck.staged_bytes = 16U << 20;
  EXPECT_TRUE(restarts());
  stuck.lacks_committed = false;
  EXPECT_FALSE(restarts()) << "it still serves reads";
  stuck.lacks_committed = true;
  stuck.is_saving = true;
  EXPECT_FALSE(restarts());
}

TEST_F(FullLogVolume, a_member_without_space_for_a_snapshot_waits) {
  free_for_snapshots = stuck.snapshot_bytes;
  EXPECT_FALSE(restarts());
}

}  // namespace
}  // namespace quorate::host
