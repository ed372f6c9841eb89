// The real disk, and the storage as a server uses it, in a directory of its own.

#include "replicated_log/storage/posix_disk.hpp"

#include <array>
#include <atomic>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "replicated_log/storage/log/wal.hpp"
#include "replicated_log/storage/opening/recovery.hpp"
#include "replicated_log/storage/testing/opaque_format.hpp"

namespace {

std::atomic<int> hindrances{0};  // So many of the next writes are interrupted, or end half-way, in turn.

}  // namespace

// In the C library's place: no test can make a real disk do that.
extern "C" ssize_t pwrite(int file, const void* bytes, size_t count, off_t offset) {
  const int left = hindrances > 0 ? hindrances-- : 0;
  if (left % 2 == 1) {
    errno = EINTR;
    return -1;
  }
  return ::syscall(SYS_pwrite64, file, bytes, left > 0 ? count / 2 : count, offset);
}

namespace quorate::storage {
namespace {

class PosixDiskTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (std::filesystem::temp_directory_path() / "quorate-XXXXXX").string();
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  [[nodiscard]] std::string path(const std::string& name) const { return root_ + "/" + name; }
  Result<DataDirectory> open_directory() {
    return DataDirectory::open(testing::opaque_format, disk_, Paths{path("data"), path("data")},
                               Identity{.cluster_high = 7,
                                        .cluster_low = 8,
                                        .node = NodeId{1},
                                        .incarnation_high = 42,
                                        .incarnation_low = 43,
                                        .starts = 0});
  }

  std::string root_;
  PosixDisk disk_;
};

raft::Entry entry(std::uint64_t term, std::uint64_t index, std::string_view request) {
  return {.term = Term{term},
          .index = Index{index},
          .time = WallTime{1},
          .kind = raft::EntryKind::command,
          .command = Blob::copy(request)};
}

TEST_F(PosixDiskTest, uncached_writes_mix_with_others_whether_or_not_they_are_aligned) {
  constexpr std::size_t page = 4096;
  alignas(page) std::array<char, 2 * page> pages{};
  pages.fill('p');
  auto file = disk_.open(path("file"), Disk::Open::create_new);
  ASSERT_TRUE(file) << file.error().message;
  ASSERT_TRUE((*file)->write(0, std::string(page, 'a')));
  ASSERT_TRUE((*file)->write_uncached(page, ByteView(pages.data(), pages.size())));
  ASSERT_TRUE((*file)->write_uncached(3 * page, "odd"));
  ASSERT_TRUE((*file)->write(3 * page + 3, "end"));
  std::string read(4 * page, '\0');
  read.resize((*file)->read(0, read).value());
  EXPECT_TRUE(read == std::string(page, 'a') + std::string(2 * page, 'p') + "oddend");
}

TEST_F(PosixDiskTest, bytes_are_read_back_where_they_were_written) {
  auto file = disk_.open(path("file"), Disk::Open::create_new);
  ASSERT_TRUE(file) << file.error().message;
  ASSERT_TRUE((*file)->write(3, "abc"));
  ASSERT_TRUE((*file)->sync_data());
  EXPECT_EQ((*file)->size().value(), 6);
  std::array<char, 16> bytes{};
  EXPECT_EQ((*file)->read(2, bytes).value(), 4);  // Fewer at the end of the file.
  EXPECT_EQ(std::string_view(bytes.data(), 4), std::string_view("\0abc", 4));
  ASSERT_TRUE((*file)->truncate(4));
  EXPECT_EQ((*file)->read(4, bytes).value(), 0);
}

TEST_F(PosixDiskTest, a_write_that_is_cut_short_or_interrupted_goes_on) {
  auto file = disk_.open(path("file"), Disk::Open::create_new);
  ASSERT_TRUE(file);
  std::string text;
  for (int number = 0; number < 1000; ++number) {
    text += std::to_string(number) + " ";
  }
  hindrances = 6;
  ASSERT_TRUE((*file)->write(5, text));
  EXPECT_EQ(hindrances, 0);
  std::string found(text.size(), ' ');
  EXPECT_EQ((*file)->read(5, found).value(), text.size());
  EXPECT_EQ(found, text);
}

TEST_F(PosixDiskTest, files_and_directories_are_for_their_owner_alone) {  // S-602
  ASSERT_TRUE(disk_.make_directory(path("a/b")));
  ASSERT_TRUE(disk_.open(path("a/b/file"), Disk::Open::create_new));
  struct stat status{};
  ASSERT_EQ(::stat(path("a/b/file").c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777U, 0600U);
  ASSERT_EQ(::stat(path("a/b").c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 0777U, 0700U);
}

TEST_F(PosixDiskTest, what_root_makes_in_somebodys_directory_is_theirs) {
  // Anybody else can only be somebody himself, and keeps what he makes.
  const bool is_root = ::geteuid() == 0;
  const uid_t somebody = is_root ? 1234 : ::geteuid();
  const gid_t group = is_root ? 1234 : ::getegid();
  ASSERT_TRUE(disk_.make_directory(path("theirs")));
  ASSERT_EQ(::chown(path("theirs").c_str(), somebody, group), 0);
  ASSERT_TRUE(disk_.make_directory(path("theirs/deep")));
  ASSERT_TRUE(disk_.open(path("theirs/deep/file"), Disk::Open::create_new));
  ASSERT_TRUE(disk_.lock(path("theirs/lock")));
  for (const char* name : {"theirs/deep", "theirs/deep/file", "theirs/lock"}) {
    struct stat status{};
    ASSERT_EQ(::stat(path(name).c_str(), &status), 0);
    EXPECT_EQ(status.st_uid, somebody) << name;
    EXPECT_EQ(status.st_gid, group) << name;
  }
  // Nothing that they moved there.
  std::ofstream(path("secret")) << "root's own";
  std::filesystem::rename(path("secret"), path("theirs/secret"));
  ASSERT_TRUE(disk_.lock(path("theirs/secret")));
  ASSERT_TRUE(disk_.open(path("theirs/secret"), Disk::Open::create_or_open));
  struct stat status{};
  ASSERT_EQ(::stat(path("theirs/secret").c_str(), &status), 0);
  EXPECT_EQ(status.st_uid, ::geteuid());
}

TEST_F(PosixDiskTest, one_directory_is_recognised_however_it_is_spelled) {
  ASSERT_TRUE(disk_.make_directory(path("data")));
  std::filesystem::create_directory_symlink(path("data"), path("link"));
  for (const char* name : {"data", "data/", "./data//", "link", "link/"}) {
    EXPECT_TRUE(is_same_directory(path("data"), path(name))) << name;
  }
  // Not there yet.
  EXPECT_TRUE(is_same_directory(path("new"), path("./new/")));
  EXPECT_TRUE(is_same_directory(path("data/new"), path("link/new")));
  EXPECT_FALSE(is_same_directory(path("new"), path("newer")));
  EXPECT_TRUE(is_same_directory("new", std::filesystem::absolute("new").string()));
}

TEST_F(PosixDiskTest, a_symbolic_link_is_not_followed) {  // S-602
  std::ofstream(path("elsewhere")) << "precious";
  std::filesystem::create_symlink(path("elsewhere"), path("link"));
  EXPECT_FALSE(disk_.open(path("link"), Disk::Open::existing));
  EXPECT_FALSE(disk_.open(path("link"), Disk::Open::create_or_open));
  EXPECT_FALSE(disk_.lock(path("link")));
}

TEST_F(PosixDiskTest, a_new_file_is_never_an_old_one) {
  ASSERT_TRUE(disk_.open(path("file"), Disk::Open::create_new));
  EXPECT_FALSE(disk_.open(path("file"), Disk::Open::create_new));
  EXPECT_EQ(disk_.open(path("other"), Disk::Open::existing).error().code, ErrorCode::not_found);
}

TEST_F(PosixDiskTest, names_are_listed_sorted_and_renamed_over) {
  for (const char* name : {"b", "a", "c"}) {
    ASSERT_TRUE(disk_.open(path(name), Disk::Open::create_new));
  }
  ASSERT_TRUE(disk_.rename(path("c"), path("a")));
  ASSERT_TRUE(disk_.remove(path("b")));
  ASSERT_TRUE(disk_.make_directory(path("lost+found")));
  ASSERT_TRUE(disk_.sync_directory(root_));
  EXPECT_EQ(disk_.list(root_).value(), std::vector<std::string>{"a"}) << "that one is the file system's";
  EXPECT_TRUE(disk_.exists(path("a")).value());
  EXPECT_FALSE(disk_.exists(path("b")).value());
  EXPECT_GT(disk_.free_bytes(root_).value(), 0);
}

TEST_F(PosixDiskTest, directories_of_one_file_system_share_its_space) {
  ASSERT_TRUE(disk_.make_directory(path("log")));
  EXPECT_TRUE(disk_.share_space(root_, path("log")));
  EXPECT_FALSE(disk_.share_space(root_, "/proc"));
}

TEST_F(PosixDiskTest, a_directory_has_one_process) {
  {
    const auto first = open_directory();
    ASSERT_TRUE(first) << first.error().message;
    const auto second = open_directory();
    ASSERT_FALSE(second);
    EXPECT_EQ(second.error().code, ErrorCode::busy);
    ASSERT_TRUE(std::filesystem::remove(path("data/quorate.lock")));
    const auto third = open_directory();
    ASSERT_FALSE(third) << "whoever deletes the file takes no lock away";
    EXPECT_EQ(third.error().code, ErrorCode::busy);
  }
  EXPECT_TRUE(open_directory()) << "the lock goes with its holder";
}

TEST_F(PosixDiskTest, what_was_flushed_is_there_at_the_next_start) {
  for (std::uint64_t start = 1; start <= 3; ++start) {
    auto directory = open_directory();
    ASSERT_TRUE(directory) << directory.error().message;
    EXPECT_EQ(directory->is_new(), start == 1);
    auto recovery = recover(*directory, {}, {});
    ASSERT_TRUE(recovery) << recovery.error().message;
    ASSERT_TRUE(directory->begin_start(recovery->starts));
    EXPECT_EQ(directory->identity().starts, start);
    ASSERT_TRUE(recovery->may_start()) << describe(recovery->damage.front());
    EXPECT_TRUE(recovery->damage.empty());
    ASSERT_EQ(recovery->log.recovered.entries.size(), start - 1);
    auto wal = Wal::open(*directory, WalConfig{.segment_bytes = 1U << 20}, recovery->log.position);
    ASSERT_TRUE(wal) << wal.error().message;
    const raft::Entry one = entry(start, start, "a command");
    (*wal)->stage(raft::HardState{.term = Term{start}, .vote = NodeId{1}}, {&one, 1}, Index{start - 1},
                  raft::PersistToken{9});
    auto flush = (*wal)->take_flush();
    ASSERT_TRUE(flush.run());
    EXPECT_EQ((*wal)->finish(std::move(flush)), raft::PersistToken{9});
    auto spare = (*wal)->take_spare_job();
    ASSERT_EQ(spare.has_value(), start == 1) << "the spare segment outlives the start that made it";
    if (spare) {
      ASSERT_TRUE(spare->run());
      (*wal)->finish(std::move(*spare));
    }
  }
}

TEST_F(PosixDiskTest, a_copy_that_takes_the_directorys_place_is_known_for_one) {  // F-706
  using std::filesystem::copy_options;
  const auto is_copy = [this] {
    auto directory = open_directory();
    EXPECT_TRUE(directory && directory->begin_start(0));
    return directory->is_copy();
  };
  const auto put_back = [this](copy_options how) {
    const std::uint64_t before = disk_.birth_of(path("data"));
    do {  // The file system's clock ticks slowly.
      std::filesystem::remove_all(path("backup"));
      std::filesystem::copy(path("data"), path("backup"), copy_options::recursive | how);
    } while (disk_.birth_of(path("backup")) == before);
    std::filesystem::remove_all(path("data"));
    std::filesystem::rename(path("backup"), path("data"));
  };
  EXPECT_FALSE(is_copy());
  EXPECT_FALSE(is_copy());
  std::filesystem::rename(path("data"), path("moved"));
  std::filesystem::rename(path("moved"), path("data"));
  EXPECT_FALSE(is_copy());
  put_back(copy_options::none);
  EXPECT_TRUE(is_copy());
  EXPECT_TRUE(is_copy()) << "a restart does not end the doubt (R-143)";
  ASSERT_TRUE(open_directory()->record_complete());
  EXPECT_FALSE(is_copy()) << "it is this server's own now";
  put_back(copy_options::create_hard_links);
  EXPECT_TRUE(is_copy());
}

TEST_F(PosixDiskTest, what_an_interrupted_write_left_is_removed) {
  ASSERT_TRUE(open_directory());
  std::ofstream(path("data/snapshots/00000000000000000001.snapshot.tmp")) << "half";
  std::ofstream(path("data/log/spare-1-1.tmp")) << "half";
  auto directory = open_directory();
  ASSERT_TRUE(directory && directory->begin_start(0));
  EXPECT_TRUE(disk_.list(path("data/snapshots")).value().empty());
  EXPECT_TRUE(disk_.list(path("data/log")).value().empty());
}

}  // namespace
}  // namespace quorate::storage
