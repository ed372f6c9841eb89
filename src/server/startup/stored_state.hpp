#pragma once

// Reads a data directory back into a tree and a log, as a start and `quorate rescue` need it.

#include <atomic>
#include <cstdint>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "paxos/cluster.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"
#include "server/process/signals.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/recovery.hpp"
#include "tree/tree.hpp"

namespace quorate::server {

// Looks for a stop once in a few thousand items, of which there may be millions: a look is a system call. A file's
// items come one at a time, but from any thread, and the log's reader looks at the same time.
class StopWatch {
 public:
  explicit StopWatch(Signals* signals);
  // Of an item of a snapshot.
  bool is_asked_for() { return ++items_ % 4096 == 0 ? look() : asked_.load(); }
  // Says now and then that it still goes on.
  bool look();
  [[nodiscard]] bool was_asked_for() const { return asked_; }

 private:
  Signals* signals_;
  std::uint64_t items_ = 0;
  std::atomic<bool> asked_ = false;
  const MonoTime began_;
  std::atomic<MonoTime> next_line_;
};

// One directory that the configuration spells in two ways would be locked twice, and the second lock refused.
[[nodiscard]] storage::Paths paths_of(const Config& config);

// The newest usable snapshot into `tree`, and the log behind it. `snapshot_read`: when the snapshot was through, if
// there is one. An error with `stop` asked for is that stop.
Result<storage::Recovery> read_state(storage::DataDirectory& directory, StopWatch& stop, tree::Tree& tree,
                                     MonoTime& snapshot_read);

[[nodiscard]] replica::Restored with_tree(node::StoredLog stored, tree::Tree tree);

}  // namespace quorate::server
