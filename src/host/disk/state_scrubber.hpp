#pragma once

// StateScrubber has the application compare its state with its digest, over and over, in slices that take a small share
// of the loop's time. It finds a flipped bit in memory also on a server that takes no snapshots.

#include "host/disk/disk_environment.hpp"
#include "host/disk/storage_options.hpp"
#include "node/node.hpp"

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
