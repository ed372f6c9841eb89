#pragma once

// MarkWriter records about once a second how far the log is durable, in the identity file and on a thread of its own,
// so that no write waits for it. A start uses the mark to tell a damaged end of the log from a torn write.

#include <cstdint>
#include <optional>

#include "host/disk/disk_environment.hpp"
#include "storage/log/wal.hpp"

namespace quorate::host {

class MarkWriter {
 public:
  MarkWriter(storage::DataDirectory& directory, const storage::Wal& wal, DiskEnvironment& environment)
      : directory_(directory), wal_(wal), environment_(environment) {}

  // Call this once a second.
  void tick();
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }

 private:
  storage::DataDirectory& directory_;
  const storage::Wal& wal_;
  DiskEnvironment& environment_;
  std::uint64_t end_ = 0;  // The end of the log according to the newest mark.
  int slots_behind_ = 0;   // How many slots of the identity file do not hold the newest mark yet.
  bool is_writing_ = false;
  std::optional<Error> failed_;
};

}  // namespace quorate::host
