#pragma once

// Everything that the main loop has on disk: the data directory, the write-ahead log, the snapshots, the history, and
// the threads that write them. It decides when a snapshot is due and which log segments are released.
//
// The replica learns that an entry is durable only after the flush has returned, and a segment is released only if no
// retained snapshot needs it. After failure() has reported an error, the process must stop. Only the main loop may call
// this class.

#include <memory>
#include <optional>

#include "replica/replica.hpp"
#include "server/clients/client_loops.hpp"
#include "server/config/config.hpp"
#include "server/disk/catch_up_desk.hpp"
#include "server/disk/history_service.hpp"
#include "server/disk/log_writer.hpp"
#include "server/disk/snapshot_order.hpp"
#include "server/disk/snapshotter.hpp"

namespace quorate::server {

class StorageService {
 public:
  // The threads report to `inbox`. `readers` are the loops that have to wait while a snapshot changes the tree.
  StorageService(const Config& config, std::unique_ptr<storage::DataDirectory> directory,
                 std::unique_ptr<storage::Wal> wal, const KnownSnapshots& snapshots, replica::Replica& replica,
                 ClientLoops& readers, Inbox& inbox, SnapshotOrder::AskBarrier ask_barrier);
  ~StorageService() { stop(); }

  // Waits for the threads to end, and drops all tasks in the inbox. Nothing else may be called afterwards.
  void stop();

  // Tells the replica what has become durable. False: no flush has completed since the last call.
  bool report_durable();
  // Begins a snapshot if one is due, continues the running one, and releases the segments that the last one has made
  // obsolete. `is_wanted`: the replica's output asks for one. True: the next turn should not wait.
  [[nodiscard]] bool step_snapshot(bool is_wanted, MonoTime now);
  // Tells the replica how much space is left. If `is_idle` twice with the same last entry, marks the end of the log as
  // durable.
  void end_turn(bool is_idle);
  // Releases the segments that no retained snapshot and no lagging follower needs any more.
  void release_segments();
  // Runs `task` on a background thread, which may wait for the disk.
  void post(Task task) { threads_->housekeeper.post(std::move(task)); }

  // The write or sync that has failed.
  [[nodiscard]] const std::optional<Error>& failure() const;

  [[nodiscard]] storage::DataDirectory& directory() { return *directory_; }
  [[nodiscard]] LogWriter& log() { return log_; }
  [[nodiscard]] Snapshotter& snapshotter() { return snapshotter_; }
  [[nodiscard]] SnapshotOrder& snapshot_order() { return snapshot_order_; }
  [[nodiscard]] HistoryService& history() { return history_; }
  // Null on a standalone server.
  [[nodiscard]] CatchUpDesk* catch_up() { return catch_up_.get(); }

 private:
  struct Threads {
    Worker flusher{"flush", Worker::Priority::normal};
    Worker housekeeper{"segments", Worker::Priority::background};
    Worker snapshots{"snapshot", Worker::Priority::background};
    std::optional<Worker> catch_up;
  };

  replica::Replica& replica_;
  Inbox& inbox_;
  std::unique_ptr<storage::DataDirectory> directory_;
  std::unique_ptr<storage::Wal> wal_;
  std::unique_ptr<Threads> threads_ = std::make_unique<Threads>();
  LogWriter log_;
  Snapshotter snapshotter_;
  SnapshotOrder snapshot_order_;
  HistoryService history_;
  std::unique_ptr<CatchUpDesk> catch_up_;
  Index obsolete_before_{};  // No retained snapshot needs the entries before this one.
  Index last_when_idle_{};   // The log's last entry in the latest idle turn.
};

}  // namespace quorate::server
