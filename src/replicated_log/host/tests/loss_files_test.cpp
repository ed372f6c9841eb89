#include "replicated_log/host/disk/loss_files.hpp"

#include <gtest/gtest.h>

#include "replicated_log/storage/whole_file.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::sim {
namespace {

TEST(LossFiles, samples_of_version_1_are_read_and_a_damaged_one_is_not) {
  Disk disk;
  ASSERT_TRUE(disk.make_directory("data"));
  ASSERT_TRUE(
      storage::write_whole_file(disk, "data", "accepted-loss", "1 7 8 101 3 40 2 1000\nchecksum ad9e11019b6938a5\n"));
  ASSERT_TRUE(storage::write_whole_file(disk, "data", "repair-peers", "1 2 1 2\nchecksum 114dd88fab3898a1\n"));
  const host::Departure departure{.cluster = {.high = 7, .low = 8},
                                  .incarnation = 101,
                                  .last = {.term = Term{3}, .index = Index{40}},
                                  .follows = NodeId{2},
                                  .time = WallTime{1000}};
  EXPECT_EQ(host::read_departure(disk, "data").value(), departure);
  const host::RepairPeers peers{.voters = {NodeId{1}, NodeId{2}}, .objector = NodeId{2}};
  EXPECT_EQ(host::read_repair_peers(disk, "data").value(), peers);
  disk.corrupt("data/accepted-loss", 2, 1);
  EXPECT_FALSE(host::read_departure(disk, "data").value());
}

}  // namespace
}  // namespace quorate::sim
