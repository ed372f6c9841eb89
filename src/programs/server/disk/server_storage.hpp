#pragma once

// Extends host::ThreadedStorage with the ZooKeeper layer's own disk work: the history, and the snapshots that an
// operator requests. Only the main loop may call this class.

#include <cstdint>
#include <memory>

#include "programs/server/clients/client_loops.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/disk/history_service.hpp"
#include "programs/server/disk/snapshot_order.hpp"
#include "programs/server/process/worker.hpp"
#include "replicated_log/host/posix/threaded_storage.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

class ServerStorage final : public host::ThreadedStorage {
 public:
  // The threads report to `inbox`. `readers` are the loops that have to wait while a snapshot changes the tree.
  ServerStorage(const Config& config, std::unique_ptr<storage::DataDirectory> directory,
                std::unique_ptr<storage::Wal> wal, const host::StartFindings& findings, replica::Replica& replica,
                ClientLoops& readers, Inbox& inbox, SnapshotOrder::AskBarrier ask_barrier);
  ~ServerStorage() override { stop(); }
  // Waits for the threads to end, and drops all tasks in the inbox. Nothing else may be called afterwards.
  void stop();

  // Runs `task` on a background thread, which may wait for the disk.
  void post(Task task) { run_on(host::DiskThread::segments, std::move(task)); }
  // Call this once a second. When the log has become idle, it advances the modification time of its segment.
  void show_last_write();
  // Does the same for the writes of a shutdown, because the process exits without closing its files.
  void show_final_writes();
  [[nodiscard]] SnapshotOrder& snapshot_order() { return snapshot_order_; }
  [[nodiscard]] HistoryService& history() { return history_; }

 private:
  void exclusively(const std::function<void()>& change) override;
  void on_snapshot_begun(raft::LogId /*point*/) override { history_.seal(); }
  void on_snapshot_logged() override;
  [[nodiscard]] bool can_hold_back_changes() const override { return !history_.is_crowded(); }
  void on_snapshot_installed(raft::LogId point) override;

  ClientLoops& readers_;
  SnapshotOrder snapshot_order_;
  HistoryService history_;
  std::uint64_t log_end_ = 0;  // The log's position at the last call of show_last_write().
  bool is_log_idle_ = false;
};

}  // namespace quorate::server
