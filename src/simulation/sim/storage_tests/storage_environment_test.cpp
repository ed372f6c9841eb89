// Tests errors that come from the environment rather than from the data, such as a missing permission. They must be
// neither treated as damage nor ignored. What a server does after diagnosing damage must be reversible.

#include <cerrno>
#include <gtest/gtest.h>

#include "replicated_log/storage/damage/file_scan.hpp"
#include "replicated_log/storage/damage/verify.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/opening/log_cut.hpp"
#include "replicated_log/storage/opening/loss_review.hpp"
#include "simulation/sim/damage/copies.hpp"
#include "simulation/sim/testing/storage_life.hpp"

namespace quorate::sim {
namespace {

constexpr storage::WalConfig recycling_segments{.segment_bytes = 32U << 10, .recycled_segments_max = 2};

// Fills the log and takes two snapshots, so that the first segments can be recycled.
bool fill_for_recycling(Life& life) {
  bool is_well = life.start();
  for (int write = 1; write <= 20; ++write) {
    is_well = is_well && life.append(1, 3000) && life.keep_house() && (write < 19 || life.snapshot());
  }
  return is_well;
}

TEST(StorageEnvironment, a_crash_after_any_refused_call_of_the_recycling_is_no_damage) {
  for (const int number : {ENOSPC, EMFILE}) {
    std::uint64_t call = 1;
    for (bool has_failed = true; has_failed; ++call) {
      Disk disk;
      Promises promises;
      Life life{disk, promises, recycling_segments};
      ASSERT_TRUE(fill_for_recycling(life));
      life.wal().release(Index{19});
      disk.set_passing(Disk::Passing{.code = storage::code_of_errno(number), .call = call});
      // A server continues after an environmental error, but not after a failed sync.
      const bool goes_on = life.keep_house() || storage::is_environmental(*life.error);
      has_failed = disk.passing()->call == 0;
      disk.set_passing(std::nullopt);
      for (int write = 0; goes_on && write < 20; ++write) {
        ASSERT_TRUE(life.keep_house() && life.append(1, 100)) << call;
        Disk crashed = disk.durable_copy();
        const auto report = storage::verify(wire::content_format, crashed, test_paths, {});
        ASSERT_EQ(report.value().verdict, storage::Verdict::sound) << call << report->text;
      }
    }
    EXPECT_GT(call, 10U);
  }
}

TEST(StorageEnvironment, only_read_errors_of_the_device_count_as_damage) {
  for (const int number : {EIO, EACCES, EMFILE, ENOMEM, ENOSPC}) {
    for (const char* const ending : {".log", ".snapshot"}) {
      Disk disk;
      Promises promises;
      Life life{disk, promises, recycling_segments};
      ASSERT_TRUE(fill_for_recycling(life));
      disk.set_passing(Disk::Passing{.code = storage::code_of_errno(number), .endings = {ending}});
      storage::FileScan scan(life.directory(), life.wal().extent(), promises.last());
      std::vector<storage::BadFile> found;
      scan.step(UINT64_MAX, found);
      EXPECT_EQ(found.empty(), number != EIO) << number << ending;
      EXPECT_EQ(scan.obstacle().has_value(), number != EIO) << number << ending;
      disk.restart();
      const auto report = storage::verify(wire::content_format, disk, test_paths, {});
      EXPECT_TRUE(number == EIO ? report.value().text.contains("may be intact") : !report) << number << ending;
    }
  }
}

TEST(StorageEnvironment, an_unreadable_block_beside_a_clients_zeros_is_no_torn_write) {
  Disk disk;
  Promises promises;
  Life life{disk, promises, recycling_segments};
  ASSERT_TRUE(life.start() &&
              life.append_entry(raft::EntryKind::command, encode_request(1, std::string(12'000, '\0')), WallTime{1}));
  disk.restart();
  disk.fail_reads("data/log/00000000000000000001.log", 2 * formats::log_block_bytes, 3 * formats::log_block_bytes);
  EXPECT_EQ(storage::verify(wire::content_format, disk, test_paths, {}).value().verdict, storage::Verdict::stops_start);
}

TEST(StorageEnvironment, a_restored_directory_does_not_start_without_its_snapshot) {
  Disk disk;
  Promises promises;
  Life life{disk, promises, recycling_segments};
  ASSERT_TRUE(life.start() && life.append(3, 100) && life.snapshot() && life.directory().record_newest_segment(0));
  disk.restart();
  disk.erase_all("data/log");
  disk.set_passing(Disk::Passing{.endings = {".snapshot"}});
  EXPECT_EQ(storage::verify(wire::content_format, disk, test_paths, {}).value().verdict, storage::Verdict::stops_start);
}

storage::LogCut planned_cut(Disk& disk) {
  disk.restart();
  auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths).value();
  return storage::plan_cut(directory, storage::recover(directory, {}, {}).value()).value().value();
}

// The log holds a vote that was never sent. While the log was unavailable, the server cast another vote in the same
// term. That second vote must stand when the log becomes available again.
TEST(StorageEnvironment, a_log_that_returns_changes_no_vote) {
  Disk disk;
  Promises promises;
  Life life{disk, promises, recycling_segments};
  ASSERT_TRUE(life.start() && life.append(1, 100));
  const raft::HardState cast{.term = promises.hard_state.term, .vote = NodeId{2}};
  ASSERT_TRUE(life.directory().record_loss({.first_segment = 2}, cast) && life.directory().record_newest_segment(2));
  EXPECT_EQ(planned_cut(disk).hard_state, cast);
}

TEST(StorageEnvironment, a_zeroed_log_that_ends_before_the_snapshot_shows_no_end) {
  Disk disk;
  Promises promises;
  Life life{disk, promises, recycling_segments};
  ASSERT_TRUE(life.start() && life.append(1, 100) && life.append(1, 100) && life.snapshot() && life.append(1, 100));
  const std::string segment = "data/log/00000000000000000001.log";
  constexpr std::size_t kept = 2 * formats::log_block_bytes;
  disk.overwrite(segment, kept, std::string(disk.contents(segment).size() - kept, '\0'));
  EXPECT_EQ(find_reach(wire::content_format, disk, test_paths).index, raft::unknown_index) << "the checker must agree";
  for (const bool is_readable_at_first : {true, false}) {
    disk.fail_reads(segment, is_readable_at_first ? UINT32_MAX : 0);
    const storage::StoredLoss loss = planned_cut(disk).loss;
    ASSERT_EQ(loss.ceiling.index, raft::unknown_index);
    disk.mend_sectors();
    auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths).value();
    EXPECT_FALSE(storage::review_loss(directory, loss, storage::recover(directory, {}, {}).value()).value());
  }
}

TEST(StorageEnvironment, a_snapshot_from_after_the_cut_does_not_hide_the_end_of_the_old_log) {
  Disk disk;
  Promises promises;
  Life life{disk, promises, recycling_segments};
  ASSERT_TRUE(life.start() && life.append(2, 100));
  disk.fail_reads("data/log/00000000000000000001.log", 0);
  const storage::StoredLoss loss = planned_cut(disk).loss;
  disk.mend_sectors();
  auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths).value();
  storage::Recovery recovery = storage::recover(directory, {}, {}).value();
  recovery.log.recovered.snapshot.index = Index{50};
  EXPECT_EQ(storage::review_loss(directory, loss, recovery).value().value().ceiling, recovery.log.position.last());
}

TEST(StorageEnvironment, a_shortened_segment_without_its_header_shows_no_end) {
  Disk disk;
  Promises promises;
  Life life{disk, promises, recycling_segments};
  ASSERT_TRUE(life.start() && life.append(1, 100) && life.append(1, 100));
  disk.cut_off("data/log/00000000000000000001.log", 2 * formats::log_block_bytes);
  disk.corrupt("data/log/00000000000000000001.log", 64, 1);
  EXPECT_EQ(planned_cut(disk).loss.ceiling.index, raft::unknown_index);
}

}  // namespace
}  // namespace quorate::sim
