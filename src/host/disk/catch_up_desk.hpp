#pragma once

// What servers that lag want from each other's disks: entries that have left the leader's memory, and snapshots
// in parts, read on the one side, and on the other put together, verified and installed. All of it on
// a thread of its own, so that it delays neither heartbeats nor flushes.

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/disk/snapshot_format.hpp"
#include "host/disk/disk_environment.hpp"
#include "host/disk/storage_options.hpp"
#include "host/disk/storage_parts.hpp"
#include "node/node.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log/wal.hpp"
#include "storage/snapshot/snapshot_transfer.hpp"

namespace quorate::host {

class CatchUpDesk {
 public:
  CatchUpDesk(const StorageOptions& options, StorageParts parts, DiskEnvironment& environment);

  // Takes from the node's output what is wanted from the disk. Answers reach the node on the loop.
  void obey(node::Output& output);
  // Once a second.
  void tick(MonoTime now);
  // What is under way on the worker ends soon, and to no purpose.
  void stop() { is_stopping_ = true; }
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }
  [[nodiscard]] std::uint64_t snapshots_sent() const { return snapshots_sent_; }  // Begun ones.
  // A snapshot has replaced the log, and only a restart can load it.
  [[nodiscard]] bool must_reload() const { return must_reload_; }
  // A part of the log cannot be read any more: another server can get past it by a newer snapshot alone.
  [[nodiscard]] bool wants_snapshot() const { return parts_.snapshotter.newest() < unreadable_; }

 private:
  // A snapshot from another server, whole and checked.
  struct Arrival {
    raft::SnapshotId id;
    formats::SnapshotHeader header;
    std::unique_ptr<node::DetachedState> state;
    std::string staged;
  };

  void read_log(const raft::LogRead& wanted);
  void read_snapshot(const raft::SnapshotRead& wanted);
  void write_snapshot(raft::SnapshotWrite&& part);
  void wrote(const raft::SnapshotId& id, const Result<std::uint64_t>& stored);
  void verify(const raft::SnapshotId& id);
  [[nodiscard]] Result<Arrival> check(const raft::SnapshotId& id,
                                      std::unique_ptr<node::DetachedState> state);  // On the worker.
  void install(Arrival&& arrival);
  void put_off(const raft::SnapshotId& id, const Error& error, bool has_come);
  [[nodiscard]] bool is_refusal_due() const;
  void give_up(const raft::SnapshotId& id, const Error& error);

  const StorageOptions& options_;
  StorageParts parts_;
  DiskEnvironment& environment_;
  storage::SnapshotSender sender_;  // The worker's, as the next one.
  storage::SnapshotReceiver receiver_;
  std::optional<Error> failed_;
  Index unreadable_{};  // What does not read stands before this.
  std::atomic<bool> is_stopping_ = false;
  bool must_reload_ = false;
  bool is_sending_ = false;
  bool has_read_lately_ = false;  // For a peer's repair, since the last tick.
  bool is_receiving_ = false;
  std::uint64_t snapshots_sent_ = 0;
  std::map<NodeId, MonoTime> log_asked_;  // When a peer's last part of the log was.
  // The leader sends again what is refused: it is told so after a while, and later each time.
  struct Refusal {
    raft::SnapshotId id;
    MonoTime due{};
    MonoTime due_with_space{};  // If the log's disk is not full then.
  };
  std::optional<Refusal> refusal_;
  std::int64_t refusal_ms_ = 0;  // Of the last one.
  MonoTime now_{};
};

}  // namespace quorate::host
