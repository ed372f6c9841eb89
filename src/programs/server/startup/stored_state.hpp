#pragma once

// Loads a data directory into a tree and a log, for a start and for offline commands such as `quorate rescue`.

#include <atomic>
#include <cstdint>

#include "programs/server/config/config.hpp"
#include "programs/server/process/signals.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/opening/recovery.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/replica/replica.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::server {

// StopWatch watches for a shutdown request while the data is loaded. Each check is a system call, so it checks only
// once in a few thousand snapshot items. is_asked_for() may be called by one thread at a time, while the log's reader
// calls look() on another.
class StopWatch {
 public:
  explicit StopWatch(Signals* signals);
  // Returns whether a shutdown was requested. Call it for each item of a snapshot.
  bool is_asked_for() { return ++items_ % 4096 == 0 ? look() : asked_.load(); }
  // Checks for a shutdown request now. Every few seconds, it also logs that loading is still in progress.
  bool look();
  [[nodiscard]] bool was_asked_for() const { return asked_; }

 private:
  Signals* signals_;
  std::uint64_t items_ = 0;
  std::atomic<bool> asked_ = false;
  const MonoTime began_;
  std::atomic<MonoTime> next_line_;
};

// Returns dataDir and dataLogDir, with the same spelling if they are the same directory. Otherwise it would be locked
// twice, and the second lock would fail.
[[nodiscard]] storage::Paths paths_of(const Config& config);

// Loads the newest usable snapshot into `tree`, and reads the log after it. If there is a snapshot, `snapshot_read` is
// set to the time at which it finished loading. If `stop.was_asked_for()`, an error only reports that interruption.
Result<storage::Recovery> read_state(storage::DataDirectory& directory, StopWatch& stop, tree::Tree& tree,
                                     MonoTime& snapshot_read);

[[nodiscard]] replica::Restored with_tree(node::StoredLog stored, tree::Tree tree);

}  // namespace quorate::server
