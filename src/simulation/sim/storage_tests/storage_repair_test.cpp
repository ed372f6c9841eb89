// `quorate verify` and `quorate repair` over damage of every kind: what they say, what they keep, and that the server
// starts afterwards (R-116, S-603).

#include <gtest/gtest.h>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/storage/damage/repair.hpp"
#include "replicated_log/storage/damage/verify.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "simulation/sim/testing/storage_life.hpp"

namespace quorate::sim {
namespace {

constexpr storage::WalConfig small_segments{.segment_bytes = 12 * 4096, .recycled_segments_max = 1};

struct Sample {
  Disk disk;
  Promises promises;

  explicit Sample(int snapshots) {
    {
      Life life{disk, promises, small_segments};
      EXPECT_TRUE(life.start() && life.keep_house());
      for (int round = 0; round < 3; ++round) {
        EXPECT_TRUE(life.append(4, 6000) && life.append(1, 12000) && (round >= snapshots || life.snapshot()) &&
                    life.append(2, 9000) && life.append(3, 5000));
      }
      EXPECT_TRUE(life.mark());
    }
    disk.restart();
  }
  [[nodiscard]] std::vector<std::string> segments() {
    auto names = disk.list("data/log").value();
    std::erase_if(names, [](const std::string& name) { return !name.ends_with(".log"); });
    return names;
  }
  storage::VerifyReport verify() {
    auto report = storage::verify(wire::content_format, disk, test_paths, {});
    EXPECT_TRUE(report) << report.error().message;
    return *report;
  }
};

TEST(StorageRepair, a_sound_directory_is_not_touched) {
  Sample sample{2};
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::sound) << sample.verify().text;
  const auto report = storage::repair(wire::content_format, sample.disk, test_paths, {}, true);
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, ErrorCode::refused);
  EXPECT_FALSE(sample.disk.exists("data/quarantine-1").value());
}

TEST(StorageRepair, a_plan_changes_nothing) {
  Sample sample{0};
  const std::string path = "data/log/" + sample.segments()[1];
  sample.disk.corrupt(path, formats::log_block_bytes + 300, 0x20);
  const std::uint64_t operations = sample.disk.operations();
  const auto report = storage::repair(wire::content_format, sample.disk, test_paths, {}, false);
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_FALSE(report->done);
  const std::string lost = " to " + std::to_string(raw(sample.promises.last())) + ", including acknowledged";
  EXPECT_NE(report->text.find(lost), std::string::npos) << report->text;
  EXPECT_EQ(sample.disk.operations(), operations);
}

TEST(StorageRepair, a_missing_segment_ends_the_log_before_it) {
  Sample sample{0};
  const auto names = sample.segments();
  ASSERT_TRUE(sample.disk.remove("data/log/" + names[2]));
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::stops_start);
  EXPECT_TRUE(storage::repair(wire::content_format, sample.disk, test_paths, {}, true).value().loses_entries);
}

TEST(StorageRepair, a_lost_log_begins_anew_behind_the_snapshot) {
  Sample sample{2};
  for (const std::string& name : sample.segments()) {
    ASSERT_TRUE(sample.disk.remove("data/log/" + name));
  }
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::stops_start);
  const auto unnamed = storage::repair(wire::content_format, sample.disk, test_paths, {}, true);
  ASSERT_FALSE(unnamed) << "it may lie elsewhere";
  EXPECT_EQ(unnamed.error().code, ErrorCode::refused);
  const auto named = storage::repair(wire::content_format, sample.disk, test_paths, {}, true, true);
  EXPECT_TRUE(named.value().text.contains("kept: everything up to entry 15"));
}

// It would vote without what it has acknowledged; the others can fill it again.
TEST(StorageRepair, a_member_of_a_cluster_is_refused) {
  Sample sample{0};
  {
    auto directory = storage::DataDirectory::inspect(wire::content_format, sample.disk, test_paths);
    ASSERT_TRUE(directory) << directory.error().message;
    paxos::FoundingState founded{.enrolled = {}, .decree = {}, .cluster = paxos::Cluster()};
    founded.cluster->id = {.high = 1, .low = 2};
    for (const std::uint32_t id : {1U, 2U, 3U}) {
      founded.cluster->founders.push_back(
          {.seat = {.id = NodeId{id}, .incarnation = {.high = id}}, .address = "a:1:2"});
    }
    ASSERT_TRUE(storage::write_founding(*directory, founded));
  }
  sample.disk.corrupt("data/log/" + sample.segments()[1], formats::log_block_bytes + 300, 0x20);
  const auto report = storage::repair(wire::content_format, sample.disk, test_paths, {}, true);
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, ErrorCode::refused);
  EXPECT_NE(report.error().message.find("cannot repair a cluster member"), std::string::npos) << report.error().message;
  EXPECT_FALSE(sample.disk.exists("data/quarantine-1").value());
}

TEST(StorageRepair, a_damaged_snapshot_goes_to_the_quarantine) {
  Sample sample{2};
  const auto names = sample.disk.list("data/snapshots").value();
  sample.disk.corrupt("data/snapshots/" + names.back(), 60, 0x02);
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::damaged_spares);
  const auto report = storage::repair(wire::content_format, sample.disk, test_paths, {}, true);
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_NE(report->text.find("lost: nothing"), std::string::npos) << report->text;
  EXPECT_TRUE(sample.disk.exists("data/quarantine-1/" + names.back()).value());
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::sound);
}

// F-304: nobody can copy it, and it moves all the same.
TEST(StorageRepair, a_snapshot_that_cannot_be_read_goes_to_the_quarantine) {
  Sample sample{2};
  const std::string name = sample.disk.list("data/snapshots").value().back();
  sample.disk.fail("data/snapshots/" + name, Disk::Access::open);
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::damaged_spares);
  const auto report = storage::repair(wire::content_format, sample.disk, test_paths, {}, true);
  ASSERT_TRUE(report) << report.error().message;
  EXPECT_TRUE(sample.disk.exists("data/quarantine-1/" + name).value());
  EXPECT_EQ(sample.verify().verdict, storage::Verdict::sound);
}

TEST(StorageRepair, where_nothing_usable_is_left_it_refuses) {
  Sample sample{0};
  const auto names = sample.segments();
  sample.disk.corrupt("data/log/" + names.front(), 100, 0x02);
  const auto report = storage::repair(wire::content_format, sample.disk, test_paths, {}, true);
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().code, ErrorCode::refused);
  EXPECT_FALSE(sample.disk.exists("data/quarantine-1").value());
}

}  // namespace
}  // namespace quorate::sim
