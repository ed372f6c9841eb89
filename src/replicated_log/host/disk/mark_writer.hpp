#pragma once

// About once a second, MarkWriter stores the durable end of the log, called the mark, in the identity file. At
// startup, the mark distinguishes damage near the end of the log from a torn write. It is written on a separate thread,
// so that no client write waits for it.

#include <cstdint>
#include <optional>

#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/storage/log/wal.hpp"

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
  int slots_behind_ = 0;   // The identity file has two copies of the mark. This many of them are out of date.
  bool is_writing_ = false;
  std::optional<Error> failed_;
};

}  // namespace quorate::host
