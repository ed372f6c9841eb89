#include "replicated_log/host/posix/threaded_storage.hpp"

#include <utility>
#include <vector>

#include "support/net/clock.hpp"

namespace quorate::host {

ThreadedStorage::ThreadedStorage(StorageOptions options, std::unique_ptr<storage::DataDirectory> directory,
                                 std::unique_ptr<storage::Wal> wal, const StartFindings& findings, node::Node& node,
                                 Inbox& inbox)
    : StorageService(std::move(options), std::move(directory), std::move(wal), findings, node, *this), inbox_(inbox) {
  if (catch_up() != nullptr) {
    threads_->catch_up.emplace("catch-up", Worker::Priority::normal);
  }
}

void ThreadedStorage::stop_threads() {
  if (catch_up() != nullptr) {
    catch_up()->stop();
  }
  threads_.reset();
  // Destroy the queued tasks now, because they may refer to the Wal and must not outlive it.
  std::vector<Task> dropped;
  inbox_.take_all(dropped);
}

void ThreadedStorage::Threads::for_each(const std::function<void(Worker&)>& visit) {
  for (Worker* worker : {&flusher, &housekeeper, &snapshots, &marker, &scrubber}) {
    visit(*worker);
  }
  if (catch_up) {
    visit(*catch_up);
  }
}

void ThreadedStorage::catch_exceptions() {
  threads_->for_each([this](Worker& worker) { worker.catch_exceptions(inbox_.waker()); });
}

void ThreadedStorage::rethrow() {
  threads_->for_each([](const Worker& worker) { worker.rethrow(); });
}

void ThreadedStorage::flush_all() {
  std::vector<Task> tasks;
  log().flush_all([&] {
    rethrow();
    inbox_.waker().wait();
    inbox_.take_all(tasks);
    for (Task& task : tasks) {
      task();
    }
  });
}

MonoTime ThreadedStorage::now() const {
  return net::monotonic_now();
}

WallTime ThreadedStorage::wall_time() const {
  return net::wall_now();
}

void ThreadedStorage::run_on(DiskThread thread, Task task) {
  switch (thread) {
    case DiskThread::flush:
      return threads_->flusher.post(std::move(task));
    case DiskThread::segments:
      return threads_->housekeeper.post(std::move(task));
    case DiskThread::snapshots:
      return threads_->snapshots.post(std::move(task));
    case DiskThread::catch_up:
      return threads_->catch_up->post(std::move(task));
    case DiskThread::mark:
      return threads_->marker.post(std::move(task));
    case DiskThread::scrub:
      return threads_->scrubber.post(std::move(task));
  }
}

}  // namespace quorate::host
