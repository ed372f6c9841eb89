#pragma once

// Takes snapshots while the server keeps serving. The loop thread walks the state in slices of at most a millisecond,
// and a background thread compresses and writes it. The queue between the two is bounded (design chapter 7).

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "replicated_log/host/common/host_stats.hpp"
#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/node/node.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

class Snapshotter {
 public:
  Snapshotter(const StorageOptions& options, storage::DataDirectory& directory, node::Node& node,
              DiskEnvironment& environment, const KnownSnapshots& known);

  // Begins a snapshot if one is `due`, or if the disk is full and a snapshot would free log segments. A failed snapshot
  // is retried with exponential backoff, or at once when the disk stops being full. While the disk is full, all
  // snapshots but the newest are deleted.
  void consider(bool due, bool disk_full, std::uint64_t log_segments, MonoTime now);
  // Walks one slice of the state and passes the output to the worker thread. `turn` is when this loop iteration began.
  // Returns true if the next iteration should start at once.
  bool step(MonoTime turn);
  // Returns true if the queue of unwritten snapshot data has reached its limit. Applying entries adds to that queue, so
  // the caller must apply more slowly.
  [[nodiscard]] bool is_full() const { return walking_ && writer_->is_full(); }
  // Returns true if the queue is so far over its limit that the caller must stop applying entries. The worker thread
  // wakes the loop when it has written more.
  [[nodiscard]] bool is_overfull() const { return walking_ && writer_->is_overfull(); }
  [[nodiscard]] bool is_running() const { return writer_ != nullptr; }
  // A counter that increases as snapshot blocks are written.
  [[nodiscard]] std::uint64_t progress() const { return jobs_done_; }
  [[nodiscard]] Index newest() const { return newest_; }  // The index of the newest usable snapshot.
  [[nodiscard]] WallTime newest_time() const { return newest_time_; }
  // Why the latest attempt has failed. It is empty once a snapshot is on disk again.
  [[nodiscard]] const std::optional<Error>& setback() const { return setback_; }
  // Ends the backoff after a failure.
  void retry_now() { not_before_ = {}; }
  // Cancels the running snapshot, for example because another server's snapshot is about to replace the state.
  void abandon();
  // Reports that a received snapshot is on disk under its final name, and that the log restarts after it.
  void installed(Index index);
  // Call this before a snapshot at `point` is written or installed.
  void store_lineage(raft::LogId point);
  // Marks this snapshot's file as damaged. It no longer counts as a retained snapshot, and may be deleted with
  // discard() once there is a newer one.
  void distrust(Index index);
  void discard(Index index);
  // Deletes old snapshots. Call this when writing or receiving a snapshot has failed for lack of space. If more
  // than two snapshots were being kept, two are kept from now on. Otherwise all but the newest readable one are
  // deleted.
  void make_room();
  // Returns the index below which the log may be deleted, because no retained snapshot needs it. Returns nothing if old
  // snapshots have not been purged since the last call.
  std::optional<Index> take_release();
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }

  [[nodiscard]] const SnapshotStats& stats() const { return stats_; }
  // The total size of the snapshot files. It is cached after each snapshot, so that callers never wait for a stalled
  // disk.
  [[nodiscard]] std::uint64_t disk_bytes() const { return disk_bytes_; }

 private:
  struct Purge {
    Result<storage::Purged> done = storage::Purged{};
    bool failed_sync = false;
  };
  // Returns how many snapshots to retain. While the disk is full, that is only one.
  [[nodiscard]] std::size_t kept() const { return was_full_ ? 1 : wanted_; }
  void begin(MonoTime now);
  void await_log();
  void purge(std::size_t retain);  // Runs on the worker thread.
  void purged(const Purge& purge);
  [[nodiscard]] bool can_walk() const;
  [[nodiscard]] std::int64_t slice_us(MonoTime turn, MonoTime now) const;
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
  storage::SnapshotKeeper keeper_;                   // After construction, only the worker thread uses it.
  std::unique_ptr<storage::SnapshotWriter> writer_;  // Null unless a snapshot is being taken.
  raft::LogId point_;
  MonoTime began_{};
  bool walking_ = false;
  bool awaits_log_ = false;  // The snapshot's entry is not in the log on disk yet.
  std::uint64_t jobs_done_ = 0;
  bool job_under_way_ = false;
  MonoTime job_began_{};
  int purges_ = 0;             // The number of running or queued purges.
  bool is_abandoned_ = false;  // The snapshot is dropped as soon as the running job returns.
  bool was_full_ = false;
  Index newest_{};
  WallTime newest_time_{};
  MonoTime not_before_{};
  std::int64_t wait_ms_ = 0;  // The retry delay, which doubles with each failure.
  std::optional<Index> release_;
  std::optional<Error> failed_;
  std::optional<Error> setback_;
  SnapshotStats stats_;
  std::uint64_t disk_bytes_;
};

}  // namespace quorate::host
