#pragma once

// PosixDisk implements Disk with POSIX calls. It creates files that only their owner can access, and refuses to open a
// file that is a symbolic link (S-602).

#include <string>

#include "replicated_log/storage/disk.hpp"

namespace quorate::storage {

class PosixDisk final : public Disk {
 public:
  Result<std::unique_ptr<File>> open(const std::string& path, Open how) override;
  Result<void> make_directory(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Result<bool> exists(const std::string& path) override;
  bool is_shared(const std::string& path) override;
  std::uint64_t birth_of(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> link(const std::string& from, const std::string& to) override;
  Result<std::uint64_t> inode_of(const std::string& path) override;
  Result<void> sync_directory(const std::string& path) override;
  // Returns UINT64_MAX if the file system reports no size.
  Result<std::uint64_t> free_bytes(const std::string& path) override;
  bool share_space(const std::string& one, const std::string& other) override;
  Result<std::unique_ptr<File>> lock(const std::string& path) override;
};

// Opens a file that the user has named, for reading only. Unlike PosixDisk::open(), it follows symbolic links.
Result<std::unique_ptr<File>> open_for_reading(const std::string& path);

// Whether the directory exists, but has no known creation time. A copy of it is then not recognized (F-706).
[[nodiscard]] bool lacks_creation_times(const std::string& directory);

// Whether both paths name the same directory. A path may be relative, end with a slash or contain symbolic links, and
// it need not exist yet.
[[nodiscard]] bool is_same_directory(const std::string& one, const std::string& other);

}  // namespace quorate::storage
