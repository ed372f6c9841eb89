#pragma once

// StateScrubber repeatedly makes the application verify its in-memory state against the state's digest. This
// detects flipped bits even on a server that takes no snapshots. The check runs in short slices, and takes only a small
// share of the loop's time.

#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/node/node.hpp"

namespace quorate::host {

class StateScrubber {
 public:
  StateScrubber(const StorageOptions& options, node::Node& node, DiskEnvironment& environment, RepairStats& stats)
      : options_(options), node_(node), environment_(environment), stats_(stats) {}

  // Call this in each loop iteration in which no snapshot is running. A mismatch marks the node as diverged.
  void step(MonoTime now) {
    if (now >= next_slice_) {
      check_slice(now);
    }
  }

 private:
  void check_slice(MonoTime now);

  const StorageOptions& options_;
  node::Node& node_;
  DiskEnvironment& environment_;
  RepairStats& stats_;
  MonoTime next_slice_{};
};

}  // namespace quorate::host
