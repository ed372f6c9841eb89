#include "replicated_log/storage/modification_time.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <fcntl.h>
#include <sys/stat.h>

namespace quorate::storage {
namespace {

// Each copy within one second moves the time a second ahead of the clock. At this lead it returns to the clock.
constexpr std::int64_t lead_seconds_max = 60;

std::int64_t in_nanoseconds(std::int64_t seconds, std::int64_t nanoseconds) {
  constexpr std::uint64_t second_ns = 1'000'000'000;
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(seconds) * second_ns +
                                   static_cast<std::uint64_t>(nanoseconds));
}

// Returns 0 if the time is unknown. This runs before every flush of the log, so it asks for no other time. Since Linux
// 6.13, reading the modification time makes the next write update the inode.
std::int64_t access_time_ns(int descriptor) {
  struct statx status{};
  return ::statx(descriptor, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_ATIME, &status) == 0
             ? in_nanoseconds(status.stx_atime.tv_sec, status.stx_atime.tv_nsec)
             : 0;
}

// Returns the arguments that set the modification time to the second after `second`, and keep the access time.
std::array<timespec, 2> times_after(std::int64_t second) {
  return {timespec{.tv_sec = 0, .tv_nsec = UTIME_OMIT}, timespec{.tv_sec = second + 1, .tv_nsec = 0}};
}

// Returns the later of the two times, unless `earlier_write` is too far ahead of `last_write`.
std::int64_t later_second(std::int64_t earlier_write, std::int64_t last_write) {
  return earlier_write >= last_write + lead_seconds_max ? last_write : std::max(earlier_write, last_write);
}

}  // namespace

ModificationTime::~ModificationTime() {
  if (struct stat status{}; is_overwritten_ && ::fstat(descriptor_, &status) == 0) {
    (void)::futimens(descriptor_, times_after(later_second(first_second_, status.st_mtime)).data());
  }
}

void ModificationTime::note_first_write() {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) {
    size_ = 0;
    return;
  }
  size_ = static_cast<std::uint64_t>(status.st_size);
  first_second_ = status.st_mtime;
  access_ns_ = in_nanoseconds(status.st_atim.tv_sec, status.st_atim.tv_nsec);
  const bool was_read = access_ns_ >= in_nanoseconds(status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
  if (was_read && status.st_size > 0) {
    copied_second_ = first_second_;
  }
}

void ModificationTime::before_write(std::uint64_t offset, std::size_t bytes) {
  if (!size_) {
    note_first_write();
  }
  const std::uint64_t size = size_.value_or(0);
  size_ = std::max<std::uint64_t>(size, offset + bytes);
  if (offset >= size) {
    return;  // The new size shows this change.
  }
  is_overwritten_ = true;
  const std::int64_t access_ns = access_time_ns(descriptor_);
  if (struct stat status{}; access_ns != 0 && access_ns != access_ns_ && ::fstat(descriptor_, &status) == 0) {
    access_ns_ = access_ns;
    copied_second_ = status.st_mtime;
  }
}

// Every write resets the time to the clock's, so the time is set again until the clock has passed the copy's.
void ModificationTime::after_write() {
  if (!copied_second_) {
    return;
  }
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0 || status.st_mtime > *copied_second_) {
    copied_second_.reset();
    return;
  }
  copied_second_ = later_second(*copied_second_, status.st_mtime);
  (void)::futimens(descriptor_, times_after(*copied_second_).data());
}

void advance_modification_time(const std::string& path) {
  if (struct stat status{}; ::lstat(path.c_str(), &status) == 0) {
    (void)::utimensat(AT_FDCWD, path.c_str(), times_after(status.st_mtime).data(), AT_SYMLINK_NOFOLLOW);
  }
}

void distinguish_replacement(const std::string& from, const std::string& to) {
  struct stat replaced{};
  struct stat replacement{};
  if (::lstat(to.c_str(), &replaced) == 0 && S_ISREG(replaced.st_mode) && ::lstat(from.c_str(), &replacement) == 0 &&
      replacement.st_size == replaced.st_size && replacement.st_mtime <= replaced.st_mtime) {
    const std::int64_t second = later_second(replaced.st_mtime, replacement.st_mtime);
    (void)::utimensat(AT_FDCWD, from.c_str(), times_after(second).data(), AT_SYMLINK_NOFOLLOW);
  }
}

}  // namespace quorate::storage
