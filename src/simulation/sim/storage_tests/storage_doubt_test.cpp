// A server whose last record does not check may have acknowledged it. It stays in doubt until a leader has brought what
// is missing, whatever starts come between: the first of them cuts off all that shows it.

#include <gtest/gtest.h>
#include <optional>

#include "replicated_log/formats/disk/log_format.hpp"
#include "simulation/sim/testing/storage_life.hpp"

namespace quorate::sim {
namespace {

constexpr storage::WalConfig doubtful_segments{.segment_bytes = 16 * 4096, .recycled_segments_max = 1};
constexpr std::uint64_t birth_at = 88;  // Offsets in a slot of the identity file.
constexpr std::uint64_t birth_checksum_at = 296;

// `promises` are those that the disk still keeps.
struct Forgetful {
  Disk disk;
  Promises promises;

  Forgetful() {
    Life life{disk, promises, doubtful_segments};
    EXPECT_TRUE(life.start() && life.append(2, 100));
    const Promises kept = promises;
    EXPECT_TRUE(life.append(1, 2000));
    promises = kept;
    disk.restart();
    disk.overwrite("data/log/00000000000000000001.log", 2 * formats::log_block_bytes + Disk::sector_bytes,
                   std::string(Disk::sector_bytes, '\0'));
  }
};

bool begins_in_doubt(Disk& disk) {
  auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths);
  EXPECT_TRUE(directory) << directory.error().message;
  const formats::SnapshotSink sink;
  const auto recovery = storage::recover(*directory, sink, {});
  EXPECT_TRUE(recovery && recovery->may_start());
  return recovery->log.recovered.may_lack_last;
}

TEST(StorageDoubt, outlives_every_start_that_is_cut_short) {  // R-122, F-206
  const Forgetful forgetful;
  std::uint64_t at = 1;
  for (bool has_crashed = true; has_crashed; ++at) {
    for (int fate = 0; fate < 6; ++fate) {
      Disk disk = forgetful.disk;
      Promises promises = forgetful.promises;
      disk.crash_at(at, fate % 2 == 0);
      {
        Life life{disk, promises, doubtful_segments};
        (void)(life.start() && life.append(3, 100) && life.append(1, 9000));
        ASSERT_EQ(life.complaint, "");
      }
      has_crashed = disk.has_crashed();
      end_life(disk, fate / 2, at);
      ASSERT_TRUE(begins_in_doubt(disk)) << "operation " << at << ", fate " << fate;
    }
  }
  EXPECT_GT(at, 10U);
}

TEST(StorageIdentity, two_interrupted_starts_never_tear_both_slots) {
  const auto starts = [](Disk& disk) {
    auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths);
    return directory && directory->begin_start(0);
  };
  const Forgetful forgetful;
  constexpr std::uint64_t operations = 12;
  for (std::uint64_t both = 0; both < operations * operations; ++both) {
    Disk disk = forgetful.disk;
    for (const std::uint64_t at : {both / operations, both % operations}) {
      disk.restart();
      disk.crash_at(at + 1, /*takes_effect=*/true);
      ASSERT_TRUE(starts(disk) || at + 1 < operations) << "a start has more operations than are tried";
    }
    disk.lose_power([] { return Disk::Fate::mangled; });
    ASSERT_TRUE(starts(disk)) << both;
  }
}

TEST(StorageIdentity, no_flipped_bit_makes_a_directory_pass_for_a_copy) {
  const Forgetful forgetful;
  for (const std::uint64_t slot : {std::uint64_t{0}, std::uint64_t{4096}}) {
    for (std::uint64_t offset = slot; offset < slot + Disk::sector_bytes; ++offset) {
      Disk disk = forgetful.disk;
      disk.corrupt("data/identity", offset, 1);
      const auto directory = storage::DataDirectory::inspect(wire::content_format, disk, test_paths);
      ASSERT_TRUE(directory) << directory.error().message;
      EXPECT_FALSE(directory->is_copy()) << "offset " << offset;
    }
  }
}

TEST(StorageIdentity, a_copy_is_recognized_by_the_slots_of_an_earlier_release) {  // F-706
  Forgetful earlier;
  for (const std::uint64_t slot : {std::uint64_t{0}, std::uint64_t{4096}}) {
    earlier.disk.overwrite("data/identity", slot + birth_checksum_at, std::string(8, '\0'));
  }
  for (const bool is_copy : {false, true}) {
    if (is_copy) {
      earlier.disk.copy_files();
    }
    const auto directory = storage::DataDirectory::inspect(wire::content_format, earlier.disk, test_paths);
    ASSERT_TRUE(directory) << directory.error().message;
    EXPECT_FALSE(directory->has_lost_slot());
    EXPECT_EQ(directory->is_copy(), is_copy);
  }
}

// Whoever is started with a backup of its own has forgotten all that it promised since.
TEST(StorageDoubt, begins_with_a_copy_that_was_put_back) {  // F-706
  Disk disk;
  Promises promises;
  {
    Life life{disk, promises, doubtful_segments};
    ASSERT_TRUE(life.start() && life.append(2, 100) && life.mark());
  }
  disk.restart();
  EXPECT_FALSE(begins_in_doubt(disk));
  Disk unmarked = disk;
  for (const std::uint64_t slot : {std::uint64_t{0}, std::uint64_t{4096}}) {
    unmarked.overwrite("data/identity", slot + birth_at, std::string(8, '\0'));
    unmarked.overwrite("data/identity", slot + birth_checksum_at, std::string(8, '\0'));
  }
  unmarked.copy_files();
  EXPECT_FALSE(begins_in_doubt(unmarked)) << "an older program has written nothing of it";

  disk.copy_files();
  ASSERT_TRUE(begins_in_doubt(disk));
  std::uint64_t at = 1;
  for (bool has_crashed = true; has_crashed; ++at) {
    Disk copy = disk;
    Promises known = promises;
    copy.crash_at(at, true);
    {
      Life life{copy, known, doubtful_segments};
      (void)(life.start() && life.append(1, 100));
      ASSERT_EQ(life.complaint, "");
    }
    has_crashed = copy.has_crashed();
    copy.lose_power(at);
    ASSERT_TRUE(begins_in_doubt(copy)) << "operation " << at;
  }
  EXPECT_GT(at, 10U);
}

TEST(StorageDoubt, a_doubted_copy_stays_one_on_the_files_of_its_original) {
  const auto starts_as_copy = [](Disk& disk) {
    disk.restart();
    auto directory = storage::DataDirectory::open(wire::content_format, disk, test_paths, test_identity);
    EXPECT_TRUE(directory && directory->begin_start(0));
    return directory && directory->is_doubted_copy();
  };
  Disk disk;
  EXPECT_FALSE(starts_as_copy(disk));
  EXPECT_FALSE(starts_as_copy(disk));
  const Disk original = disk;
  disk.copy_files();
  EXPECT_TRUE(starts_as_copy(disk));
  disk.copy_files_over(original);
  EXPECT_TRUE(starts_as_copy(disk));
}

// The old directory keeps its creation times when the files of the spare disk are copied back over it.
TEST(StorageDoubt, a_copy_over_old_files_becomes_younger_than_its_source) {
  const auto birth_after_start = [](Disk& disk) {
    {
      auto directory = storage::DataDirectory::open(wire::content_format, disk, test_paths, test_identity);
      EXPECT_TRUE(directory && directory->begin_start(0));
    }
    disk.restart();
    return disk.birth_of("data/identity");
  };
  Disk own;
  const std::uint64_t first = birth_after_start(own);
  EXPECT_EQ(birth_after_start(own), first) << "an ordinary start keeps the file";
  Disk spare = own;
  spare.copy_files();
  spare.plant("data/" + std::string(storage::trust_file_name), "");
  (void)birth_after_start(spare);
  own.overwrite("data/identity", 0, spare.contents("data/identity"));
  EXPECT_GT(birth_after_start(own), first);
  const auto directory = storage::DataDirectory::inspect(wire::content_format, own, test_paths);
  ASSERT_TRUE(directory);
  EXPECT_TRUE(directory->is_doubted_copy()) << "only a leader ends the doubt";
}

// What its later starts wrote is in the others' logs, under their counters.
TEST(StorageDoubt, a_copy_that_was_put_back_repeats_no_start) {  // R-715, F-706
  Disk disk;
  Promises promises;
  std::optional<Disk> copy;
  for (int start = 0; start < 4; ++start) {
    Life life{disk, promises, doubtful_segments};
    ASSERT_TRUE(life.start()) << life.complaint;
    copy = copy.value_or(disk);
    disk.restart();
  }
  copy->copy_files();
  Promises known{.acked = {}, .proposed = {}, .hard_state = {}, .starts = promises.starts};
  Life life{*copy, known, doubtful_segments};
  EXPECT_TRUE(life.start());
  EXPECT_EQ(life.complaint, "");
}

// in a cluster the clock counts the starts. It may have been ahead for a while, a copy of a copy may be put
// back, and an image of the machine, which nothing tells from the original.
TEST(StorageDoubt, no_copy_and_no_image_repeats_a_start) {
  constexpr std::uint64_t now = 1'800'000'000'000;
  constexpr std::uint64_t day = 86'400'000;
  std::uint64_t newest = 0;
  const auto start = [&newest](Disk& disk, std::uint64_t clock) {
    {
      auto directory = storage::DataDirectory::open(wire::content_format, disk, test_paths, test_identity);
      ASSERT_TRUE(directory && directory->begin_start(0, clock));
      EXPECT_GT(directory->identity().starts, newest) << "at " << clock;
      newest = directory->identity().starts;
    }
    disk.restart();
  };
  const auto put_back = [](Disk& disk, const Disk& copy) {
    disk = copy;
    disk.copy_files();
  };
  Disk disk;
  start(disk, now - 2 * day);
  Disk image = disk;
  start(disk, now - 2 * day - 1000);  // Put right.
  disk = image;
  start(disk, now - 2 * day - 500);
  disk = image;
  start(disk, now - day);
  start(disk, now);
  const Disk first = disk;
  start(disk, now + 50 * day);  // Ahead.
  put_back(disk, first);
  start(disk, now + day);
  image = disk;
  start(disk, now + 2 * day);
  start(disk, now + 3 * day);
  disk = image;
  start(disk, now + 4 * day);
  put_back(disk, image);
  start(disk, now + 5 * day);
  put_back(disk, first);
  start(disk, now + 6 * day);
}

TEST(StorageDoubt, ends_when_the_core_lacks_nothing_any_more) {
  Forgetful forgetful;
  Disk& disk = forgetful.disk;
  {
    Life life{disk, forgetful.promises, doubtful_segments};
    ASSERT_TRUE(life.start() && life.append(1, 100));
    ASSERT_TRUE(life.wal().stage_marker() && life.flush());  // It proves its last record, and still waits.
  }
  disk.lose_power([] { return Disk::Fate::lost; });
  EXPECT_TRUE(begins_in_doubt(disk));
  disk.restart();
  {
    Life life{disk, forgetful.promises, doubtful_segments};
    ASSERT_TRUE(life.start());
    life.wal().end_doubt();
    ASSERT_TRUE(life.append(1, 100)) << "a server that is never idle notes it as well";
    life.wal().end_doubt();
    ASSERT_TRUE(life.wal().stage_marker() && life.flush());
    EXPECT_FALSE(life.wal().stage_marker()) << "once is enough";
  }
  disk.lose_power([] { return Disk::Fate::lost; });
  EXPECT_FALSE(begins_in_doubt(disk));
}

// Who is never idle begins the next flush before anybody looks.
TEST(StorageDoubt, ends_although_a_flush_is_always_under_way) {
  Forgetful forgetful;
  Disk& disk = forgetful.disk;
  {
    Life life{disk, forgetful.promises, doubtful_segments};
    ASSERT_TRUE(life.start() && life.append(1, 100));
  }
  disk.lose_power([] { return Disk::Fate::lost; });
  ASSERT_TRUE(begins_in_doubt(disk));
  disk.restart();
  {
    Life life{disk, forgetful.promises, doubtful_segments};
    ASSERT_TRUE(life.start());
    life.stage(1, 100);
    storage::Wal::Flush flush = life.wal().take_flush();
    life.wal().end_doubt();
    ASSERT_TRUE(flush.run());
    (void)life.wal().finish(std::move(flush));
    ASSERT_TRUE(life.append(1, 100));
  }
  disk.lose_power([] { return Disk::Fate::lost; });
  EXPECT_FALSE(begins_in_doubt(disk));
}

}  // namespace
}  // namespace quorate::sim
