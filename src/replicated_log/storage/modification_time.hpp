#pragma once

// Makes an overwrite visible to copying tools. rsync skips a file whose size and second of modification are the
// same as at its last run. An overwrite keeps the size, so the time has to differ, even within one second.
//
// Setting the time after every write would slow down the log's flushes. It is therefore set only after another program
// has read the file, which the access time shows, and once more when the writes end. All errors are ignored, because
// the server's own data does not depend on these times.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "support/base/generic/immovable.hpp"

namespace quorate::storage {

// Maintains the modification time of one open file. The process must open its files with O_NOATIME, so that its own
// reads are not taken for a copy.
class ModificationTime : private Immovable {
 public:
  // `descriptor` must stay open for as long as this object exists.
  explicit ModificationTime(int descriptor) : descriptor_(descriptor) {}
  // Advances the time if the file was overwritten.
  ~ModificationTime();

  // Call these two around each write.
  void before_write(std::uint64_t offset, std::size_t bytes);
  void after_write();

 private:
  void note_first_write();

  int descriptor_;
  std::optional<std::uint64_t> size_;  // Empty until the first write.
  bool is_overwritten_ = false;
  std::int64_t access_ns_ = 0;     // The access time at the last check.
  std::int64_t first_second_ = 0;  // The modification time before the first write.
  // The modification time that a copy may have, until the clock has passed it.
  std::optional<std::int64_t> copied_second_;
};

// Adds a second to the file's modification time. Call it when writes pause, because some copies leave no access time:
// those from a file system snapshot, and those from a file system that is mounted with noatime.
void advance_modification_time(const std::string& path);

// Gives the file `from`, which is about to replace `to`, a later modification time if both have the same size.
void distinguish_replacement(const std::string& from, const std::string& to);

}  // namespace quorate::storage
