// A server that sets its damaged data aside and begins anew in the same place, with a crash at every operation (R-117,
//

#include <cstdint>
#include <gtest/gtest.h>
#include <string>

#include "simulation/sim/testing/storage_life.hpp"

namespace quorate::sim {
namespace {

constexpr storage::WalConfig small_segments{.segment_bytes = 12 * 4096, .recycled_segments_max = 1};
const std::string first_segment = "data/log/00000000000000000001.log";

storage::Identity successor(std::uint64_t incarnation) {
  return {.node = test_identity.node, .incarnation_high = incarnation, .incarnation_low = 1};
}

// Some segments, a snapshot, and a flipped bit in the first record.
void make_damaged(Disk& disk) {
  Promises promises;
  {
    Life life{disk, promises, small_segments};
    ASSERT_TRUE(life.start() && life.append(3, 9000) && life.append(3, 9000) && life.snapshot() && life.append(1, 50));
    ASSERT_EQ(life.complaint, "");
  }
  disk.restart();
  const auto names = disk.list("data/log").value();
  disk.corrupt("data/log/" + names.front(), 4096 + 100, 1);
  disk.corrupt("data/log/" + names.back(), 4096 + 100, 1);
}

storage::Recovery look(storage::DataDirectory& directory) {
  const formats::SnapshotSink sink;
  auto recovery = storage::recover(directory, sink, {});
  EXPECT_TRUE(recovery) << recovery.error().message;
  return std::move(*recovery);
}

// False: the disk stopped meanwhile.
bool begin_anew(Disk& disk, std::uint64_t incarnation) {
  auto directory = storage::DataDirectory::open(wire::content_format, disk, test_paths, successor(incarnation));
  return directory && directory->begin_anew(successor(incarnation)) && directory->begin_start(0);
}

TEST(StorageAnew, damaged_data_is_set_aside_whole) {
  Disk disk;
  make_damaged(disk);
  const std::string segment = disk.contents(first_segment);
  ASSERT_TRUE(begin_anew(disk, 100));
  EXPECT_EQ(disk.contents("data/damaged/log/00000000000000000001.log"), segment);
  disk.restart();
  auto aside = storage::DataDirectory::inspect(wire::content_format, disk, storage::set_aside_paths(test_paths));
  ASSERT_TRUE(aside) << aside.error().message;  // The tools read it.
  EXPECT_EQ(aside->identity().incarnation_high, test_identity.incarnation_high);
  EXPECT_FALSE(look(*aside).may_start());
}

TEST(StorageAnew, what_was_set_aside_before_makes_room) {
  Disk disk;
  make_damaged(disk);
  ASSERT_TRUE(begin_anew(disk, 100));
  const std::uint64_t once = disk.used_bytes();
  for (std::uint64_t incarnation = 101; incarnation < 110; ++incarnation) {
    disk.restart();
    auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths).value();
    ASSERT_TRUE(directory.begin_start(0) &&
                directory.join_cluster(test_identity.cluster_high, test_identity.cluster_low));
    ASSERT_TRUE(directory.begin_anew(successor(incarnation)));
  }
  EXPECT_LE(disk.used_bytes(), once);
}

TEST(StorageAnew, what_was_never_finished_is_not_kept) {
  Disk disk;
  make_damaged(disk);
  const std::string unfinished = "data/snapshots/00000000000000000900.snapshot.tmp";
  ASSERT_TRUE(disk.open(unfinished, storage::Disk::Open::create_new).has_value());
  disk.restart();
  ASSERT_TRUE(begin_anew(disk, 100));
  EXPECT_EQ(disk.count("data/damaged/snapshots/00000000000000000900"), 0U);
  EXPECT_FALSE(disk.holds(unfinished));
}

// What was kept ready for a start is not damaged, and is the only room that there is.
TEST(StorageAnew, a_full_disk_is_no_obstacle) {
  Disk disk;
  Promises promises;
  {
    Life life{disk, promises, small_segments};
    ASSERT_TRUE(life.start() && life.keep_house() && life.append(1, 50));
  }
  disk.restart();
  disk.corrupt(first_segment, 20, 1);
  disk.set_capacity(disk.used_bytes());
  ASSERT_TRUE(begin_anew(disk, 100));
  EXPECT_EQ(disk.count("data/damaged/log/"), 1U);
  disk.restart();
  Promises none;
  Life next{disk, none, small_segments};
  EXPECT_TRUE(next.start()) << next.complaint << next.error.value_or(Error{}).message;
}

// A name cannot be moved into another file system, nor the file be read. The others have what it held.
TEST(StorageAnew, what_cannot_be_read_is_left_behind_where_it_cannot_be_moved) {
  Disk disk;
  make_damaged(disk);
  disk.set_parted(true);
  disk.fail_reads(first_segment, 4096);
  ASSERT_TRUE(begin_anew(disk, 100));
  EXPECT_FALSE(disk.holds("data/damaged/log/00000000000000000001.log"));
  EXPECT_GT(disk.count("data/damaged/log/"), 0U) << "the others are kept";
}

TEST(StorageAnew, what_finds_no_room_elsewhere_stays_where_it_is) {
  Disk disk;
  make_damaged(disk);
  disk.set_parted(true);
  const std::string segment = disk.contents(first_segment);
  disk.set_capacity(disk.used_bytes() + segment.size() / 2);
  EXPECT_FALSE(begin_anew(disk, 100));
  disk.restart();
  EXPECT_TRUE(disk.holds(first_segment) && disk.contents(first_segment) == segment);
}

// Both for a directory in one file system and for one that lies in several.
class Crashes : public ::testing::TestWithParam<bool> {};
INSTANTIATE_TEST_SUITE_P(StorageAnew, Crashes, ::testing::Bool());

TEST_P(Crashes, leave_damaged_data_or_a_new_server) {
  Disk whole;
  make_damaged(whole);
  whole.set_parted(GetParam());
  const std::uint64_t before = whole.operations();
  ASSERT_TRUE(begin_anew(whole, 100));
  const std::uint64_t operations = whole.operations() - before;
  ASSERT_GT(operations, 20U);
  std::uint64_t old = 0;
  for (std::uint64_t last = 1; last <= operations; ++last) {
    for (std::uint64_t seed = 0; seed < 16; ++seed) {
      SCOPED_TRACE("operation " + std::to_string(last) + ", seed " + std::to_string(seed));
      Disk disk;
      make_damaged(disk);
      disk.set_parted(GetParam());
      disk.crash_at(last, seed % 2 == 0);
      (void)begin_anew(disk, 100);
      disk.lose_power(seed);
      auto directory = storage::DataDirectory::open(wire::content_format, disk, test_paths, successor(200));
      ASSERT_TRUE(directory) << directory.error().message;
      const bool is_old = directory->identity().incarnation_high == test_identity.incarnation_high;
      const storage::Recovery recovery = look(*directory);
      EXPECT_EQ(recovery.may_start(), !is_old) << "what was damaged stays so";
      EXPECT_TRUE(is_old || (recovery.log.recovered.entries.empty() && !recovery.snapshot));
      old += is_old ? 1 : 0;
      // Whatever was left behind, it can be done again.
      EXPECT_TRUE(directory->begin_anew(successor(300))) << "after the crash";
      EXPECT_TRUE(look(*directory).may_start());
    }
  }
  EXPECT_GT(old, operations);  // Both were met.
  EXPECT_LT(old, 15 * operations);
}

}  // namespace
}  // namespace quorate::sim
