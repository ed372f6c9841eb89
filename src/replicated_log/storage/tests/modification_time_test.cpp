// a tool that compares sizes and seconds of modification sees every change.

#include "replicated_log/storage/modification_time.hpp"

#include <array>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <fcntl.h>
#include <filesystem>
#include <gtest/gtest.h>
#include <memory>
#include <set>
#include <string>
#include <sys/stat.h>

#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {
namespace {

class ModificationTimeTest : public ::testing::Test {
 protected:
  void SetUp() override {
    root_ = (std::filesystem::temp_directory_path() / "quorate-XXXXXX").string();
    ASSERT_NE(::mkdtemp(root_.data()), nullptr);
    path_ = root_ + "/file";
    ASSERT_TRUE(write_whole_file(disk_, root_, "file", "00"));
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  std::unique_ptr<File> open() { return disk_.open(path_, Disk::Open::existing).value(); }
  [[nodiscard]] std::int64_t second() const {
    struct stat status{};
    EXPECT_EQ(::stat(path_.c_str(), &status), 0);
    return status.st_mtime;
  }
  void set_times(timespec access, timespec modification) const {
    const std::array times{access, modification};
    EXPECT_EQ(::utimensat(AT_FDCWD, path_.c_str(), times.data(), 0), 0);
  }
  void leave_unread() const { set_times({.tv_sec = 1, .tv_nsec = 0}, {.tv_sec = 0, .tv_nsec = UTIME_OMIT}); }
  // Changes the access time as a copying tool would, also where the file system is mounted with noatime.
  std::int64_t copy() {
    set_times({.tv_sec = std::time(nullptr) + 10 * ++copies_, .tv_nsec = 0}, {.tv_sec = 0, .tv_nsec = UTIME_OMIT});
    return second();
  }

  PosixDisk disk_;
  std::string root_;
  std::string path_;
  std::int64_t copies_ = 0;
};

TEST_F(ModificationTimeTest, no_overwrite_has_the_time_of_an_earlier_copy) {
  const auto file = open();
  std::set<std::int64_t> copied;
  for (int round = 0; round < 20; ++round) {
    copied.insert(copy());
    for (int write = 0; write < 3; ++write) {
      ASSERT_TRUE(file->write(0, std::to_string(write)));
      EXPECT_FALSE(copied.contains(second())) << round;
    }
  }
}

TEST_F(ModificationTimeTest, writes_that_nobody_copies_keep_the_time_of_the_clock) {
  leave_unread();
  const auto file = open();
  std::array<char, 2> bytes{};
  for (int round = 0; round < 20; ++round) {
    ASSERT_TRUE(file->write(0, "1"));
    ASSERT_TRUE(open()->read(0, bytes));
  }
  EXPECT_LE(second(), std::time(nullptr) + 1);
}

TEST_F(ModificationTimeTest, the_time_stays_within_a_minute_of_the_clock) {
  set_times({.tv_sec = 0, .tv_nsec = UTIME_OMIT}, {.tv_sec = std::time(nullptr) + 86'400, .tv_nsec = 0});
  const auto file = open();
  for (int round = 0; round < 200; ++round) {
    const std::int64_t copied = copy();
    ASSERT_TRUE(file->write(0, "1"));
    EXPECT_NE(second(), copied);
    EXPECT_LE(second(), std::time(nullptr) + 61);
  }
}

TEST_F(ModificationTimeTest, closing_shows_a_change_to_a_copy_that_left_no_trace) {
  std::set<std::int64_t> copied{second()};
  for (int round = 0; round < 5; ++round) {
    auto file = open();
    ASSERT_TRUE(file->write(0, "1"));
    copied.insert(second());
    ASSERT_TRUE(file->write(0, "2"));
    file.reset();
    EXPECT_TRUE(copied.insert(second()).second) << round;
  }
}

TEST_F(ModificationTimeTest, closing_after_a_read_or_an_append_changes_nothing) {
  leave_unread();
  auto file = open();
  ASSERT_TRUE(file->write(2, "1"));
  const std::int64_t before = second();
  file.reset();
  open().reset();
  EXPECT_EQ(second(), before);
}

TEST_F(ModificationTimeTest, a_replacement_of_the_same_size_has_another_time) {
  std::set<std::int64_t> copied{second()};
  for (const char* contents : {"01", "02", "03", "04"}) {
    ASSERT_TRUE(write_whole_file(disk_, root_, "file", contents));
    EXPECT_TRUE(copied.insert(second()).second) << contents;
  }
}

}  // namespace
}  // namespace quorate::storage
