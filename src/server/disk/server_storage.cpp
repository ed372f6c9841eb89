#include "server/disk/server_storage.hpp"

#include <chrono>
#include <future>
#include <vector>

#include "net/clock.hpp"
#include "server/config/loop_config.hpp"
#include "server/process/logging.hpp"

namespace quorate::server {

ServerStorage::ServerStorage(const Config& config, std::unique_ptr<storage::DataDirectory> directory,
                             std::unique_ptr<storage::Wal> wal, const host::StartFindings& findings,
                             replica::Replica& replica, ClientLoops& readers, Inbox& inbox,
                             SnapshotOrder::AskBarrier ask_barrier)
    : host::StorageService({.sync_warning_us = config.sync_warning_us,
                            .may_flush_inline = config.cluster.is_alone(),
                            .force_sync = config.force_sync,
                            .snapshots_kept = config.snapshots_kept,
                            .has_peers = !config.cluster.is_alone(),
                            .accept_command = directory_command(config, "repair") + " --accept-loss",
                            .logger = {log_at}},
                           std::move(directory), std::move(wal), findings, replica.node(), *this),
      readers_(readers),
      inbox_(inbox),
      snapshot_order_(replica, snapshotter(), this->directory(), std::move(ask_barrier)),
      history_(config, this->directory(), replica, inbox) {
  if (catch_up() != nullptr) {
    threads_->catch_up.emplace("catch-up", Worker::Priority::normal);
  }
}

void ServerStorage::stop() {
  if (catch_up() != nullptr) {
    catch_up()->stop();
  }
  history_.stop();
  threads_.reset();
  std::vector<Task> dropped;  // They may hold parts of the log, and so must not outlive it.
  inbox_.take_all(dropped);
}

void ServerStorage::flush_all() {
  std::vector<Task> tasks;
  log().flush_all([&] {
    inbox_.waker().wait();
    inbox_.take_all(tasks);
    for (Task& task : tasks) {
      task();
    }
  });
}

MonoTime ServerStorage::now() const {
  return net::monotonic_now();
}

WallTime ServerStorage::wall_time() const {
  return net::wall_now();
}

void ServerStorage::run_on(host::DiskThread thread, Task task) {
  switch (thread) {
    case host::DiskThread::flush:
      return threads_->flusher.post(std::move(task));
    case host::DiskThread::segments:
      return threads_->housekeeper.post(std::move(task));
    case host::DiskThread::snapshots:
      return threads_->snapshots.post(std::move(task));
    case host::DiskThread::catch_up:
      return threads_->catch_up->post(std::move(task));
    case host::DiskThread::mark:
      return threads_->marker.post(std::move(task));
    case host::DiskThread::scrub:
      return threads_->scrubber.post(std::move(task));
  }
}

void ServerStorage::exclusively(const std::function<void()>& change) {
  const TreeLock::Writing writing(readers_.lock());
  change();
}

// A start replays only the log after the snapshot, so the journal has to have the rest (H-302). The snapshot's thread
// waits for that before it writes, but only briefly: a stalled journal costs a gap and nothing more.
void ServerStorage::on_snapshot_begun(raft::LogId /*point*/) {
  if (std::future<void> flushed = history_.flush(); flushed.valid()) {
    threads_->snapshots.post([done = std::move(flushed)] { (void)done.wait_for(std::chrono::seconds(1)); });
  }
}

void ServerStorage::on_snapshot_installed(raft::LogId /*point*/) {
  readers_.note_news();
  readers_.wake();
}

}  // namespace quorate::server
