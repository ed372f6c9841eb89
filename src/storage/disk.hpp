#pragma once

// The narrow seam to the disk: all that storage needs. PosixDisk is the real one, sim::Disk
// forgets what was not synced. The only virtual interface below server.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace quorate::storage {

// An open file. Calls may come from any thread, one at a time.
class File {
 public:
  virtual ~File() = default;
  // Fills `into` from `offset`; fewer bytes only at the end of the file.
  virtual Result<std::size_t> read(std::uint64_t offset, std::span<char> into) = 0;
  // As read(), but from the device and not from the page cache, where the file system can.
  virtual Result<std::size_t> read_uncached(std::uint64_t offset, std::span<char> into) { return read(offset, into); }
  // All of it or an error; interruptions and short writes are completed inside.
  virtual Result<void> write(std::uint64_t offset, ByteView bytes) = 0;
  // As write(), for bytes that nobody will read soon. It bypasses the page cache where the file system can, which needs
  // the offset, the length and the address of the bytes to be multiples of the page size.
  virtual Result<void> write_uncached(std::uint64_t offset, ByteView bytes) { return write(offset, bytes); }
  // Contents and size are on stable storage when it returns. An error is final.
  virtual Result<void> sync() = 0;
  // Contents alone: enough where the size did not change since the last sync().
  virtual Result<void> sync_data() = 0;
  virtual Result<void> truncate(std::uint64_t bytes) = 0;
  // Nobody is going to read what it holds now: the system need not keep it in memory.
  virtual void forget_contents() {}
  [[nodiscard]] virtual Result<std::uint64_t> size() = 0;
  // Whether this path leads to this very file, whatever it was called when it was opened.
  [[nodiscard]] virtual Result<bool> is_at(const std::string& path) = 0;
};

class Disk {
 public:
  virtual ~Disk() = default;
  // for_reading: as `existing`, for a file that may be read-only.
  enum class Open { existing, create_new, create_or_open, for_reading };
  virtual Result<std::unique_ptr<File>> open(const std::string& path, Open how) = 0;
  // Parents too. Fine if it exists: then its name is made durable all the same, because whoever made it may have been
  // killed before doing that.
  virtual Result<void> make_directory(const std::string& path) = 0;
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;  // Names, sorted.
  virtual Result<bool> exists(const std::string& path) = 0;
  // Whether another name leads to the same file, as hard-linked backups make them: what is written to it, they lose.
  virtual bool is_shared(const std::string& /*path*/) { return false; }
  // Tells a file or directory from every copy of it, and stays over renames, mounts and reboots. 0: cannot be told.
  virtual std::uint64_t birth_of(const std::string& /*path*/) { return 0; }
  virtual Result<void> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<void> remove(const std::string& path) = 0;
  // Gives a file a second name. ErrorCode::invalid: that name exists, or is on another file system.
  virtual Result<void> link(const std::string& from, const std::string& to) = 0;
  // Equal for all names of a file, and different for all other files that its file system has now.
  virtual Result<std::uint64_t> inode_of(const std::string& path) = 0;
  virtual Result<void> sync_directory(
      const std::string& path) = 0;  // Names are data. An error is final.
  virtual Result<std::uint64_t> free_bytes(const std::string& path) = 0;
  // Whether both lie on one file system, so that either takes the free bytes of the other.
  virtual bool share_space(const std::string& /*one*/, const std::string& /*other*/) { return true; }
  // Held until the returned file is destroyed; ErrorCode::busy if another process has it.
  virtual Result<std::unique_ptr<File>> lock(const std::string& path) = 0;
};

}  // namespace quorate::storage
