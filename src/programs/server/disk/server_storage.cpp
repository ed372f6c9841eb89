#include "programs/server/disk/server_storage.hpp"

#include <chrono>
#include <future>
#include <utility>

#include "programs/server/config/loop_config.hpp"
#include "replicated_log/storage/modification_time.hpp"
#include "replicated_log/storage/segment/segment.hpp"

namespace quorate::server {

ServerStorage::ServerStorage(const Config& config, std::unique_ptr<storage::DataDirectory> directory,
                             std::unique_ptr<storage::Wal> wal, const host::StartFindings& findings,
                             replica::Replica& replica, ClientLoops& readers, Inbox& inbox,
                             SnapshotOrder::AskBarrier ask_barrier)
    : ThreadedStorage({.sync_warning_us = config.sync_warning_us,
                       .may_flush_inline = config.cluster.is_alone(),
                       .force_sync = config.force_sync,
                       .snapshots_kept = config.snapshots_kept,
                       .log_margin_bytes = 256U << 20,
                       .has_peers = !config.cluster.is_alone(),
                       .accept_command = directory_command(config, "repair") + " --accept-loss",
                       .logger = {log_at}},
                      std::move(directory), std::move(wal), findings, replica.node(), inbox),
      readers_(readers),
      snapshot_order_(replica, snapshotter(), this->directory(), std::move(ask_barrier)),
      history_(config, this->directory(), replica, inbox) {}

void ServerStorage::stop() {
  history_.stop();
  stop_threads();
}

void ServerStorage::show_last_write() {
  const storage::Wal::Extent extent = log().wal().extent();
  const std::uint64_t end = storage::log_position(extent.last, extent.end);
  const bool is_idle = std::exchange(log_end_, end) == end;
  if (!std::exchange(is_log_idle_, is_idle) && is_idle) {
    post([path = storage::segment_path(directory(), extent.last)] { storage::advance_modification_time(path); });
  }
}

void ServerStorage::show_final_writes() {
  storage::advance_modification_time(storage::segment_path(directory(), log().wal().extent().last));
  storage::advance_modification_time(directory().identity_path());
}

void ServerStorage::exclusively(const std::function<void()>& change) {
  const TreeLock::Writing writing(readers_.lock());
  change();
}

// A restart replays only the log after the snapshot, so all earlier changes must be durable in the journal (H-302). The
// snapshot thread waits for that, but only briefly, because a stalled journal only causes a gap in the history.
void ServerStorage::on_snapshot_logged() {
  if (std::future<void> flushed = history_.flush(); flushed.valid()) {
    run_on(host::DiskThread::snapshots, [done = std::move(flushed)] { (void)done.wait_for(std::chrono::seconds(1)); });
  }
}

void ServerStorage::on_snapshot_installed(raft::LogId /*point*/) {
  readers_.note_news();
  readers_.wake();
}

}  // namespace quorate::server
