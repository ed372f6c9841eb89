#pragma once

// Does the disk work that lets a lagging server catch up. On the sending side, it reads snapshot chunks, and log
// entries that are no longer in memory. On the receiving side, it assembles, verifies and installs the snapshot
// . The work runs on its own thread, so that it delays neither heartbeats nor flushes.

#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/host/disk/storage_parts.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/snapshot/snapshot_transfer.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

class CatchUpWorker {
 public:
  CatchUpWorker(const StorageOptions& options, StorageParts parts, DiskEnvironment& environment);

  // Starts the reads and writes that the node's output requests. The node gets the results on the loop thread.
  void obey(node::Output& output);
  // Call this once a second.
  void tick(MonoTime now);
  // Cancels the snapshot verification that may be running on the worker thread.
  void stop() { is_stopping_ = true; }
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }
  [[nodiscard]] std::uint64_t snapshots_sent() const { return snapshots_sent_; }  // Includes unfinished transfers.
  // Whether the server must restart to load a received snapshot, because the old and new states do not both fit in
  // memory.
  [[nodiscard]] bool must_reload() const { return must_reload_; }
  // Returns true if part of the log is unreadable, so that a lagging server can only catch up from a newer snapshot.
  [[nodiscard]] bool wants_snapshot() const { return parts_.snapshotter.newest() < unreadable_; }

 private:
  // A complete, verified snapshot from another server.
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
                                      std::unique_ptr<node::DetachedState> state);  // Runs on the worker thread.
  void install(Arrival&& arrival);
  void put_off(const raft::SnapshotId& id, const Error& error, bool has_come);
  [[nodiscard]] bool is_refusal_due() const;
  void give_up(const raft::SnapshotId& id, const Error& error);

  const StorageOptions& options_;
  StorageParts parts_;
  DiskEnvironment& environment_;
  storage::SnapshotSender sender_;  // Only the worker thread uses `sender_` and `receiver_`.
  storage::SnapshotReceiver receiver_;
  std::optional<Error> failed_;
  // The applied index when reading the log or a snapshot last failed. A snapshot at this index or later replaces the
  // unreadable data.
  Index unreadable_{};
  std::atomic<bool> is_stopping_ = false;
  bool must_reload_ = false;
  bool is_sending_ = false;
  bool has_read_lately_ = false;  // A snapshot was read for a peer's repair since the last tick.
  bool is_receiving_ = false;
  std::uint64_t snapshots_sent_ = 0;
  std::map<NodeId, MonoTime> log_asked_;  // When each peer last requested a part of the log.
  // A refusal of the leader's snapshot that has not been reported yet. The leader resends a snapshot as soon as it is
  // refused, so refusals are delayed, with exponential backoff.
  struct Refusal {
    raft::SnapshotId id;
    MonoTime due{};
    MonoTime due_with_space{};  // An earlier due time, which applies only if the log's disk has enough space again.
  };
  std::optional<Refusal> refusal_;
  std::int64_t refusal_ms_ = 0;  // The delay of the latest refusal.
  MonoTime now_{};
};

}  // namespace quorate::host
