#pragma once

// Takes snapshots beside service: the state is walked on the loop in slices of at most a millisecond, compression and
// writing run on a background thread, and what waits between them is bounded (design chapter 7).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "host/common/host_stats.hpp"
#include "host/disk/disk_environment.hpp"
#include "host/disk/storage_options.hpp"
#include "node/node.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/snapshot/snapshots.hpp"

namespace quorate::host {

class Snapshotter {
 public:
  Snapshotter(const StorageOptions& options, storage::DataDirectory& directory, node::Node& node,
              DiskEnvironment& environment, const KnownSnapshots& known);

  // Begins one if it is `due`, or if the disk is full and one would let segments of the log go; after a failure not
  // before some time has passed, and each time longer, or the disk's state has changed. Once the disk becomes
  // full, removes what is old; while it is, one snapshot has to be enough.
  void consider(bool due, bool disk_full, std::uint64_t log_segments, MonoTime now);
  // A slice of the walk, and work for the thread. True if the next turn should not wait for anything. `turn`: when the
  // loop's turn began.
  bool step(MonoTime turn);
  // What waits to be written has reached its bound, and changes add to it: apply must slow down.
  [[nodiscard]] bool is_full() const { return walking_ && writer_->is_full(); }
  // So far over it that nothing may be applied before some of it is written: the next report from the disk wakes the
  // loop.
  [[nodiscard]] bool is_overfull() const { return walking_ && writer_->is_overfull(); }
  [[nodiscard]] bool is_running() const { return writer_ != nullptr; }
  // Grows with each block that is written.
  [[nodiscard]] std::uint64_t progress() const { return jobs_done_; }
  [[nodiscard]] Index newest() const { return newest_; }  // Of the snapshots that count.
  [[nodiscard]] WallTime newest_time() const { return newest_time_; }
  // Another server's snapshot is about to take the place of the state: one that is being taken leads nowhere.
  void abandon();
  // It has its name on disk, and the log begins behind it.
  void installed(Index index);
  // The file of this snapshot is damaged. It no longer counts, and may be discarded once there is a newer one.
  void distrust(Index index);
  void discard(Index index);
  // A snapshot, this server's own or one that it is sent, found no space: from now on two are kept, and if there are no
  // more than that, the newest that can be read has to be enough until there is another one.
  void make_room();
  // Entries that no kept snapshot needs may go: the log may be released up to here. Set once after each snapshot.
  std::optional<Index> take_release();
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }

  [[nodiscard]] const SnapshotStats& stats() const { return stats_; }
  // Of the snapshots' files, as of the last one: whoever asks must not wait for a disk that hangs.
  [[nodiscard]] std::uint64_t disk_bytes() const { return disk_bytes_; }

 private:
  struct Purge {
    Result<storage::Purged> done = storage::Purged{};
    bool failed_sync = false;
  };
  // So many stay: as many as are wanted, and one while the disk is full.
  [[nodiscard]] std::size_t kept() const { return was_full_ ? 1 : wanted_; }
  void begin(MonoTime now);
  void purge(std::size_t retain);  // On the worker.
  void purged(const Purge& purge);
  [[nodiscard]] bool can_walk() const;
  void walk(MonoTime turn);
  void hand_over();
  void took(const Result<bool>& more);
  void drop();
  void give_up(const Error& error);
  void give_up_if_stalled(MonoTime now);

  const StorageOptions& options_;
  std::size_t wanted_;
  storage::DataDirectory& directory_;
  node::Node& node_;
  DiskEnvironment& environment_;
  storage::SnapshotKeeper keeper_;                   // The worker's, after the constructor.
  std::unique_ptr<storage::SnapshotWriter> writer_;  // Null unless a snapshot is being taken.
  raft::LogId point_;
  MonoTime began_{};
  bool walking_ = false;
  std::uint64_t jobs_done_ = 0;
  bool job_under_way_ = false;
  MonoTime job_began_{};
  int purges_ = 0;             // Under way, or waiting for the worker.
  bool is_abandoned_ = false;  // Goes when the job that is under way has come back.
  bool was_full_ = false;
  Index newest_{};
  WallTime newest_time_{};
  MonoTime not_before_{};
  std::int64_t wait_ms_ = 0;  // After the next failure twice as long.
  std::optional<Index> release_;
  std::optional<Error> failed_;
  SnapshotStats stats_;
  std::uint64_t disk_bytes_;
};

}  // namespace quorate::host
