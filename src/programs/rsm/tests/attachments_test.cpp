// Attached files on a simulated disk: a crash at every step of saving, sending and installing them.

#include "replicated_log/storage/directory/attachments.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <set>

#include "programs/rsm/machine/stored_form.hpp"
#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/damage/attachment_scan.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "replicated_log/storage/snapshot/snapshot_transfer.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::rsm {
namespace {

using Files = std::map<std::string, std::string>;

const std::string large_file = std::string(formats::attachment_piece_bytes, 'c') + "and a second piece";
const std::map<std::uint64_t, Files> files_by_snapshot{{10, {{"a", "first"}, {"b", "second"}}},
                                                       {20, {{"b", "second"}, {"c", large_file}, {"empty", ""}}},
                                                       {30, {{"c", large_file}, {"d", "fourth"}}}};

// One member's disk, and a process on it.
class Machine {
 public:
  Machine() { EXPECT_TRUE(start()); }
  explicit Machine(const sim::Disk& image) : disk(image) {
    disk.restart();
    EXPECT_TRUE(start());
  }

  bool start() {
    directory.reset();
    auto opened = storage::DataDirectory::open(content_format, disk, {.data = "data", .log = "data"},
                                               {.cluster_high = 7, .node = NodeId{1}, .incarnation_high = 1});
    return opened && directory.emplace(std::move(*opened)).begin_start(0);
  }

  bool save(std::uint64_t index) {
    formats::AttachedFiles attached;
    for (const auto& [name, bytes] : files_by_snapshot.at(index)) {
      attached.files.push_back({.name = name, .path = "live/" + name});
      if (!disk.holds("live/" + name)) {
        disk.plant("live/" + name, bytes);
      }
    }
    storage::SnapshotWriter writer(*directory,
                                   {.version = formats::snapshot_version_with_attachments,
                                    .cluster_high = 7,
                                    .point = {Term{1}, Index{index}},
                                    .configuration = {.members = {{.id = NodeId{1}, .incarnation_high = 1}}},
                                    .extensions = std::string(header_extensions)});
    std::string item;
    formats::Packer(item).write_sized("0");
    writer.add(item);
    writer.end(std::move(attached));
    quorate::Result<bool> more = true;
    while (more && *more) {
      more = writer.work();
    }
    return more.has_value();
  }

  bool purge() { return storage::SnapshotKeeper(*directory).purge(1).has_value(); }

  // Fetches and installs the other machine's snapshot. A real member's log does the final rename. `between` is called
  // after each part.
  bool fetch_from(Machine& other, std::size_t part_bytes, const std::function<void()>& between = [] {}) {
    storage::SnapshotSender sender(*other.directory);
    storage::SnapshotReceiver receiver(*directory);
    raft::SnapshotRead wanted;
    for (std::uint64_t total = 1; wanted.offset < total; between()) {
      const auto chunk = sender.read(wanted, part_bytes).value_or(std::nullopt);
      const auto stored = chunk ? receiver.write({chunk->id, chunk->offset, chunk->total, chunk->bytes}) : 0;
      if (stored.value_or(0) == 0) {
        return false;
      }
      wanted = {.id = chunk->id, .offset = *stored};
      total = chunk->total;
    }
    return receiver.verify(*wanted.id, {}, {}) &&
           disk.rename(receiver.take_staged(), storage::snapshot_path(*directory, wanted.id->point.index)) &&
           disk.sync_directory(directory->snapshot_directory());
  }

  // Returns the snapshots, after checking that each is complete and that no stray attachment exists.
  std::set<std::uint64_t> whole_snapshots() {
    std::set<std::uint64_t> whole;
    std::size_t attachments = 0;
    const std::vector<storage::SnapshotFile> listed = storage::list_snapshots(*directory).value();
    for (const storage::SnapshotFile& file : listed) {
      Files found;
      const auto collect = [&](const formats::SnapshotContents& contents) {
        for (const formats::AttachedFile& each : contents.files) {
          found[each.name] = disk.contents(each.path);
        }
        return quorate::Result<void>();
      };
      const auto loaded = storage::load_snapshot(*directory, file, {.pull = collect}, {});
      EXPECT_TRUE(loaded) << loaded.error().message;
      EXPECT_TRUE(found == files_by_snapshot.at(raw(file.index)));
      attachments += found.size();
      whole.insert(raw(file.index));
    }
    EXPECT_EQ(disk.count("data/snapshots/", ".attached"), attachments);
    return whole;
  }

  std::set<std::uint64_t> scrub() {
    for (storage::AttachmentScan scan(*directory); !scan.is_done();) {
      EXPECT_TRUE(scan.step());
    }
    std::set<std::uint64_t> damaged;
    for (const auto& [index, fault] : directory->attachments().take_damage()) {
      damaged.insert(raw(index));
    }
    return damaged;
  }

  sim::Disk disk;
  std::optional<storage::DataDirectory> directory;
};

// `act` returns the newest snapshot that it was told is durable.
void crash_at_every_step(const std::function<std::uint64_t(Machine&)>& act) {
  Machine before;
  ASSERT_TRUE(before.save(10));
  Machine whole(before.disk);
  const std::uint64_t first = whole.disk.operations();
  ASSERT_GT(act(whole), 10U);
  const std::uint64_t steps = whole.disk.operations() - first;
  for (std::uint64_t trial = 0; trial < 2 * steps && !::testing::Test::HasFailure(); ++trial) {
    const std::uint64_t step = 1 + (trial / 2);
    Machine machine(before.disk);
    machine.disk.crash_at(step, /*takes_effect=*/trial % 2 == 0);
    const std::uint64_t promised = act(machine);
    for (std::uint64_t seed = 0; seed < 12; ++seed) {
      SCOPED_TRACE("step " + std::to_string(step) + ", seed " + std::to_string(seed));
      sim::Disk image = machine.disk;
      image.lose_power((100 * trial) + seed);
      const std::set<std::uint64_t> found = Machine(image).whole_snapshots();
      EXPECT_TRUE(!found.empty() && *found.rbegin() >= promised);
    }
  }
}

TEST(Attachments, a_crash_at_any_step_of_saving_and_purging_leaves_whole_snapshots) {
  crash_at_every_step([](Machine& machine) -> std::uint64_t {
    if (!machine.save(20)) {
      return 10;
    }
    return machine.purge() && machine.save(30) ? (machine.purge(), 30U) : 20U;
  });
}

TEST(Attachments, a_crash_at_any_step_of_receiving_and_installing_leaves_whole_snapshots) {
  Machine leader;
  ASSERT_TRUE(leader.save(20));
  crash_at_every_step([&leader](Machine& machine) -> std::uint64_t {
    return machine.fetch_from(leader, 700'000) ? (machine.purge(), 20U) : 10U;
  });
}

TEST(Attachments, a_sender_that_fails_at_any_step_leaves_nothing_behind_at_the_receiver) {
  Machine leader;
  ASSERT_TRUE(leader.save(10));
  for (std::uint64_t call = 1; call < 80; ++call) {
    Machine follower;
    leader.disk.set_passing(sim::Disk::Passing{.code = ErrorCode::busy, .call = call});
    const bool has_arrived = follower.fetch_from(leader, 50);
    EXPECT_EQ(follower.whole_snapshots().size(), has_arrived ? 1U : 0U) << call;
    EXPECT_TRUE(has_arrived || call < 79);
  }
}

TEST(Attachments, a_purge_leaves_the_files_of_a_snapshot_that_is_being_sent) {
  Machine leader;
  Machine follower;
  ASSERT_TRUE(leader.save(10));
  ASSERT_TRUE(follower.fetch_from(leader, 50, [&] { ASSERT_TRUE(leader.save(20) && leader.purge()); }));
  EXPECT_THAT(follower.whole_snapshots(), ::testing::ElementsAre(10));
  ASSERT_TRUE(leader.purge());
  EXPECT_THAT(leader.whole_snapshots(), ::testing::ElementsAre(20));
}

TEST(Attachments, a_file_that_was_attached_before_is_not_read_and_keeps_its_checksum) {
  Machine machine;
  ASSERT_TRUE(machine.save(10) && machine.save(20));
  EXPECT_THAT(machine.scrub(), ::testing::IsEmpty());
  machine.disk.corrupt("live/c", 5, 1);
  ASSERT_TRUE(machine.save(30));
  EXPECT_THAT(machine.scrub(), ::testing::ElementsAre(20, 30));
  Machine follower;
  ASSERT_TRUE(follower.fetch_from(machine, 700'000));
  EXPECT_THAT(follower.whole_snapshots(), ::testing::ElementsAre(10)) << "no damaged file is sent";
}

TEST(Attachments, a_name_does_not_identify_a_file_and_a_damaged_one_is_replaced) {
  Machine machine;
  ASSERT_TRUE(machine.save(10));
  machine.disk.corrupt("live/a", 0, 1);
  machine.disk.erase("live/a");
  ASSERT_TRUE(machine.save(10));
  EXPECT_THAT(machine.whole_snapshots(), ::testing::ElementsAre(10));
}

TEST(Attachments, a_list_cannot_name_a_file_outside_its_directory) {
  for (const char* const name : {"", "..", "../a", "/a", "twice"}) {
    std::string block;
    const std::vector<formats::Attachment> list{{.name = "twice"}, {.name = name}};
    formats::encode_attachments(block, list);
    block.resize(block.size() - sizeof(std::uint64_t));
    EXPECT_FALSE(formats::decode_attachments(block)) << name;
  }
}

}  // namespace
}  // namespace quorate::rsm
