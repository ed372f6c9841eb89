#include "replicated_log/host/disk/space_watch.hpp"

#include <utility>

namespace quorate::host {

bool needs_restart_for_space(const SpaceWait& wait, std::uint64_t free_for_snapshots) {
  constexpr std::uint64_t small_bytes = 1U << 20;
  // A member that has all committed entries still serves reads, and a restart would end that.
  if (!wait.lacks_segment || !wait.lacks_committed || free_for_snapshots < wait.snapshot_bytes + small_bytes) {
    return false;
  }
  // A large flush may not fit even after a snapshot. A restarted member takes those entries in smaller parts.
  return wait.is_ahead || (!wait.is_saving && wait.staged_bytes > small_bytes);
}

SpaceWatch::SpaceWatch(const StorageOptions& options, storage::DataDirectory& directory, DiskEnvironment& environment)
    : options_(options), directory_(directory), environment_(environment), free_(is_on() ? measure() : FreeBytes{}) {}

SpaceWatch::FreeBytes SpaceWatch::measure() const {
  storage::Disk& disk = directory_.disk();
  return {.log = disk.free_bytes(directory_.log_directory()).value_or(UINT64_MAX),
          .snapshots = disk.free_bytes(directory_.paths().data).value_or(0)};
}

void SpaceWatch::tick(const SpaceWait& wait) {
  // Deleting the older snapshots releases segments too, so that gets some time first.
  constexpr int stuck_ticks_max = 3;
  if (!is_on() || must_restart_) {
    return;
  }
  stuck_ticks_ = needs_restart_for_space(wait, free_.snapshots) ? stuck_ticks_ + 1 : 0;
  if (stuck_ticks_ == stuck_ticks_max) {
    must_restart_ = true;
    options_.logger.warning(
        "restarting to free the log's volume, which has no space for the writes in memory. The leader sends them "
        "again");
  } else if (!std::exchange(is_measuring_, true)) {
    environment_.run_on(DiskThread::scrub, [this] {
      environment_.run_on_loop([this, measured = measure()] {
        free_ = measured;
        is_measuring_ = false;
      });
    });
  }
}

}  // namespace quorate::host
