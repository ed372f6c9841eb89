// Which snapshots count, and what goes for their sake (R-602, R-603, R-611, K-105).

#include <algorithm>
#include <gtest/gtest.h>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "simulation/sim/testing/storage_life.hpp"

namespace quorate::sim {
namespace {

constexpr storage::WalConfig small_segments{.segment_bytes = 12 * 4096, .recycled_segments_max = 1};

// Four snapshots, with an entry between each two.
class Keeping : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(life_.start());
    for (int i = 0; i < 4; ++i) {
      ASSERT_TRUE(life_.append(1, 100) && life_.snapshot());
      indexes_.push_back(promises_.last());
    }
  }
  [[nodiscard]] std::vector<Index> present() {
    const auto files = storage::list_snapshots(life_.directory());
    EXPECT_TRUE(files);
    std::vector<Index> found;
    for (const storage::SnapshotFile& file : *files) {
      found.insert(found.begin(), file.index);
    }
    return found;
  }
  [[nodiscard]] std::string newest_path() {
    const auto files = storage::list_snapshots(life_.directory());
    EXPECT_TRUE(files);
    return files->front().path;
  }

  // Of one behind all of them.
  static formats::SnapshotHeader later_header() {
    formats::SnapshotHeader header;
    header.point = raft::LogId{.term = Term{1}, .index = Index{1000}};
    header.configuration.members = {raft::Member{.id = test_identity.node}};
    return header;
  }

  Disk disk_;
  Promises promises_;
  Life life_{disk_, promises_, small_segments};
  std::vector<Index> indexes_;
};

TEST_F(Keeping, what_is_older_than_the_newest_verified_ones_goes) {
  storage::SnapshotKeeper keeper{life_.directory()};
  const auto purged = keeper.purge(2);
  ASSERT_TRUE(purged) << purged.error().message;
  EXPECT_EQ(purged->release, next(indexes_[2]));
  EXPECT_EQ(present(), (std::vector<Index>{indexes_[2], indexes_[3]}));
}

// all its bytes are what was written, but it could not be loaded: nothing may go for its sake.
TEST_F(Keeping, a_snapshot_that_did_not_load_never_counts) {
  storage::SnapshotKeeper keeper{life_.directory()};
  keeper.distrust(indexes_[3]);
  keeper.distrust(indexes_[2]);
  const auto purged = keeper.purge(2);
  ASSERT_TRUE(purged) << purged.error().message;
  EXPECT_EQ(purged->release, next(indexes_[0]));
  // They go as soon as there are two good ones: after a restart nobody would know that they do not load.
  EXPECT_EQ(present(), (std::vector<Index>{indexes_[0], indexes_[1]}));
}

TEST_F(Keeping, with_one_good_snapshot_nothing_goes) {  // K-105
  storage::SnapshotKeeper keeper{life_.directory()};
  for (int i = 1; i < 4; ++i) {
    keeper.distrust(indexes_[static_cast<std::size_t>(i)]);
  }
  const auto purged = keeper.purge(2);
  ASSERT_TRUE(purged) << purged.error().message;
  EXPECT_EQ(purged->release, Index{});
  EXPECT_EQ(present(), indexes_);
}

TEST_F(Keeping, one_that_was_written_anew_counts_again) {
  storage::SnapshotKeeper keeper{life_.directory()};
  keeper.distrust(indexes_[3]);
  keeper.trust(indexes_[3]);
  EXPECT_EQ(keeper.purge(2).value().release, next(indexes_[2]));
}

TEST_F(Keeping, for_want_of_space_one_is_enough_if_it_can_be_read_again) {
  storage::SnapshotKeeper keeper{life_.directory()};
  for (const Index index : {indexes_[2], indexes_[3]}) {  // They were good when they were written.
    auto file = disk_.open(storage::snapshot_path(life_.directory(), index), storage::Disk::Open::existing);
    ASSERT_TRUE(file && (*file)->write(200, "rot") && (*file)->sync());
    keeper.trust(index);
  }
  const auto purged = keeper.purge(1);
  ASSERT_TRUE(purged) << purged.error().message;
  EXPECT_EQ(purged->release, next(indexes_[1]));
  EXPECT_EQ(present(), (std::vector<Index>{indexes_[1], indexes_[2], indexes_[3]}));
}

// A start has room for the tree, and not for all of its data once more.
TEST_F(Keeping, what_compresses_well_is_not_opened_all_at_once) {
  constexpr std::uint32_t znodes = 60;
  storage::SnapshotWriter writer(life_.directory(), later_header());
  writer.add(wire::encode_item(tree::StateImage{}));
  const std::string data(1U << 20, 'x');
  for (std::uint32_t slot = 0; slot < znodes; ++slot) {
    tree::ZnodeImage znode;
    znode.slot = tree::Slot{slot};
    znode.name = "filler";
    znode.data = data;
    writer.add(wire::encode_item(znode));
  }
  writer.end();
  while (writer.work().value()) {
  }
  std::size_t most = 0;
  std::size_t loaded = 0;
  const formats::SnapshotSink sink = wire::sink_of({.item = [&loaded](const tree::SnapshotItem&) -> Result<void> {
    ++loaded;
    return {};
  }});
  const auto files = storage::list_snapshots(life_.directory());
  ASSERT_TRUE(files);
  ASSERT_TRUE(storage::load_snapshot(life_.directory(), files->front(), sink, [&most](auto& tasks) {
    most = std::max(most, tasks.size());
    std::ranges::for_each(tasks, [](const auto& task) { task(); });
  }));
  EXPECT_EQ(loaded, znodes + 1);
  EXPECT_GT(most, 10U);
  EXPECT_LT(most, 20U) << "blocks of a megabyte";
}

// What changes during a snapshot cannot wait, so its old state does, in memory: within a bound.
TEST_F(Keeping, who_adds_more_than_is_written_is_asked_to_slow_down_and_then_to_stop) {
  storage::SnapshotWriter writer(life_.directory(), later_header());
  const std::string data(1U << 20, 'x');
  tree::ZnodeImage znode;
  znode.data = data;
  std::size_t slowed = 0;
  std::size_t stopped = 0;
  for (; !writer.is_overfull(); ++stopped) {
    ASSERT_LT(stopped, 100U);
    slowed += writer.is_full() ? 0U : 1U;
    writer.add(wire::encode_item(znode));
  }
  EXPECT_EQ(slowed, 8U);
  EXPECT_EQ(stopped, 64U);
  ASSERT_TRUE(writer.work().value());
  EXPECT_FALSE(writer.is_overfull());
  EXPECT_TRUE(writer.is_full());
}

// Checksums, lengths and digest are right, and what they cover is no snapshot's item.
TEST_F(Keeping, blocks_that_check_and_do_not_decode_are_damage) {
  const std::string path = newest_path();
  formats::SnapshotHeader header;
  header.point = raft::LogId{.term = Term{1}, .index = indexes_[3]};
  header.configuration.members = {raft::Member{.id = test_identity.node,
                                               .incarnation_high = test_identity.incarnation_high,
                                               .incarnation_low = test_identity.incarnation_low}};
  std::string bytes;
  formats::encode_snapshot_header(bytes, header);
  formats::SnapshotFooter footer{.blocks = 1, .items = 1, .file_bytes = 0, .digest = formats::extend_digest(0, bytes)};
  std::string block;
  formats::encode_block(block, std::string(1000, '\x7f'));
  footer.digest = formats::extend_digest(footer.digest, block);
  footer.file_bytes = bytes.size() + block.size() + formats::snapshot_footer_bytes;
  bytes += block;
  formats::encode_snapshot_footer(bytes, footer);
  {
    auto file = disk_.open(path, storage::Disk::Open::existing);
    ASSERT_TRUE(file && (*file)->truncate(0) && (*file)->write(0, bytes) && (*file)->sync());
  }
  const auto files = storage::list_snapshots(life_.directory());
  ASSERT_TRUE(files && storage::verify_snapshot(life_.directory(), files->front())) << "the bytes are as written";
  storage::SnapshotKeeper keeper{life_.directory()};
  EXPECT_EQ(keeper.purge(2).value().release, next(indexes_[1]));
}

// forceSync=no may lose what was acknowledged, and still leaves a log that reaches the snapshot.
TEST(StorageSnapshots, a_power_failure_leaves_no_snapshot_beyond_a_log_that_is_not_synced) {
  constexpr storage::WalConfig unsynced{.segment_bytes = 12 * 4096, .recycled_segments_max = 1, .force_sync = false};
  for (const std::size_t entries : {1U, 30U}) {  // In the first segment, or behind it.
    Disk disk;
    Promises promises;
    Index index{};
    {
      Life life{disk, promises, unsynced};
      ASSERT_TRUE(life.start());
      for (std::size_t i = 0; i < entries; ++i) {
        ASSERT_TRUE(life.append(1, 5000));
      }
      index = promises.last();
      ASSERT_TRUE(life.snapshot() && life.append(3, 100));
    }
    disk.lose_power([] { return Disk::Fate::lost; });
    Life next{disk, promises, unsynced};
    ASSERT_TRUE(next.start()) << next.complaint;
    EXPECT_EQ(next.recovery().log.recovered.snapshot.index, index);
  }
}

// A file that never goes away holds no log back: the index depends on the newest two alone.
TEST_F(Keeping, what_cannot_be_removed_holds_no_log_back) {
  storage::SnapshotKeeper keeper{life_.directory()};
  disk_.fail_at(1, ErrorCode::io);
  const auto purged = keeper.purge(2);
  ASSERT_TRUE(purged) << purged.error().message;
  EXPECT_EQ(purged->release, next(indexes_[2]));
  ASSERT_EQ(purged->failures.size(), 1U);
  EXPECT_EQ(present().size(), 3U) << "the other one went";
  const auto again = keeper.purge(2);
  ASSERT_TRUE(again && again->failures.empty());
  EXPECT_EQ(present(), (std::vector<Index>{indexes_[2], indexes_[3]}));
}

TEST_F(Keeping, a_purge_whose_sync_failed_says_so) {
  storage::SnapshotKeeper keeper{life_.directory()};
  disk_.fail_at(3, ErrorCode::io);  // Behind the two removals.
  EXPECT_FALSE(keeper.purge(2));
  EXPECT_TRUE(keeper.has_failed_sync());
}

TEST_F(Keeping, a_directory_that_is_removed_during_a_purge_is_no_disk_failure) {
  storage::SnapshotKeeper keeper{life_.directory()};
  disk_.fail_at(3, ErrorCode::not_found);
  EXPECT_FALSE(keeper.purge(2)) << "no log is released";
  EXPECT_FALSE(keeper.has_failed_sync());
}

// R-108, K-62: the log goes for their sake, and a loss of power must not take their names then.
TEST(StorageSnapshots, that_the_log_rests_on_have_their_names_on_disk) {
  Disk disk;
  Promises promises;
  {
    Life life{disk, promises, small_segments};
    ASSERT_TRUE(life.start());
    for (int i = 0; i < 2; ++i) {
      ASSERT_TRUE(life.append(3, 9000) && life.append(3, 9000) && life.snapshot());
    }
    ASSERT_TRUE(life.append(3, 9000) && life.purge());
    ASSERT_FALSE(disk.exists("data/log/00000000000000000001.log").value()) << "it is needed no more";
  }
  disk.lose_power([] { return Disk::Fate::lost; });
  Life next{disk, promises, small_segments};
  EXPECT_TRUE(next.start());
  EXPECT_EQ(next.complaint, "");
}

}  // namespace
}  // namespace quorate::sim
