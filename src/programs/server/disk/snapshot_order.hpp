#pragma once

// Takes a snapshot at an operator's request. It must contain every write that any server acknowledged before the
// request. So it first waits for a read barrier, and then for a snapshot at or after the index applied by then. It
// handles one request at a time. Main loop only.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "replicated_log/host/disk/snapshotter.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

struct OrderedSnapshot {
  std::string path;  // Open it at once, because it is deleted when there are newer ones.
  Zxid zxid{};       // The zxid of the last entry in the snapshot.
};

class SnapshotOrder {
 public:
  // Errors: busy (another order is in progress), refused (no leader has answered), io (the snapshot failed).
  using Done = std::function<void(Result<OrderedSnapshot>)>;
  // Asks the replica for a read barrier, whose outcome is to be passed to end_barrier() with the same id.
  using AskBarrier = std::function<void(std::uint64_t id)>;

  SnapshotOrder(const replica::Replica& replica, const host::Snapshotter& snapshotter,
                const storage::DataDirectory& directory, AskBarrier ask_barrier);

  // `done` is called once, on the main loop, unless the loop ends first. `on_progress` is called there as blocks are
  // written.
  void place(Done done, std::function<void()> on_progress, MonoTime now);
  void end_barrier(std::uint64_t id, bool has_passed);
  // Call it once per loop iteration. Returns true if a snapshot should be taken.
  [[nodiscard]] bool step(MonoTime now);

 private:
  void finish(Result<OrderedSnapshot> outcome);

  const replica::Replica& replica_;
  const host::Snapshotter& snapshotter_;
  const storage::DataDirectory& directory_;
  AskBarrier ask_barrier_;
  Done done_;  // Empty if no request is in progress.
  std::function<void()> on_progress_;
  std::uint64_t progress_ = 0;
  std::uint64_t barrier_ = 0;
  bool is_barrier_refused_ = false;
  MonoTime barrier_asked_{};
  MonoTime barrier_deadline_{};
  std::optional<Index> wanted_;  // The index that the snapshot must include. Set once the barrier has passed.
  std::uint64_t failures_before_ = 0;
};

}  // namespace quorate::server
