#pragma once

// SpaceWatch keeps a member from waiting for ever for space that only the member itself can free.
//
// A snapshot frees the log's volume, but it waits until its last entry is flushed. If that flush needs the space,
// neither goes on. So a member stops applying ahead of its disk well before the volume is full. If it gets stuck
// nevertheless, it restarts. That drops only the entries in memory, which it has not acknowledged to anybody.

#include <cstdint>

#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

// What the log and the snapshots are waiting for.
struct SpaceWait {
  bool lacks_segment = false;    // A flush has found no space for a new segment.
  bool lacks_committed = false;  // The others have committed entries that this member has not flushed.
  bool is_ahead = false;         // It has applied some of them.
  bool is_saving = false;        // A snapshot has begun.
  std::uint64_t staged_bytes = 0;
  std::uint64_t snapshot_bytes = 0;  // The size of the present snapshots.
};

// Whether a member in this state can help itself only by a restart. `free_for_snapshots` is in bytes.
[[nodiscard]] bool needs_restart_for_space(const SpaceWait& wait, std::uint64_t free_for_snapshots);

class SpaceWatch {
 public:
  // It measures the free space once, on the calling thread.
  SpaceWatch(const StorageOptions& options, storage::DataDirectory& directory, DiskEnvironment& environment);

  // Call this once a second.
  void tick(const SpaceWait& wait);

  [[nodiscard]] bool allows_applying_ahead() const { return free_.log >= options_.log_margin_bytes; }
  [[nodiscard]] bool must_restart() const { return must_restart_; }

 private:
  struct FreeBytes {
    std::uint64_t log = UINT64_MAX;
    std::uint64_t snapshots = UINT64_MAX;
  };
  [[nodiscard]] bool is_on() const { return options_.has_peers && options_.log_margin_bytes > 0; }
  [[nodiscard]] FreeBytes measure() const;

  const StorageOptions& options_;
  storage::DataDirectory& directory_;
  DiskEnvironment& environment_;
  FreeBytes free_;
  bool is_measuring_ = false;
  int stuck_ticks_ = 0;
  bool must_restart_ = false;
};

}  // namespace quorate::host
