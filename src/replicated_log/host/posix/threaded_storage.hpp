#pragma once

// A StorageService that uses real threads and clocks. Only the event loop that reads `inbox` may call it.

#include <functional>
#include <memory>
#include <optional>

#include "replicated_log/host/disk/storage_service.hpp"
#include "replicated_log/host/member/member_application.hpp"
#include "replicated_log/host/posix/worker.hpp"

namespace quorate::host {

class ThreadedStorage : protected DiskEnvironment, public MemberEnvironment, public StorageService {
 public:
  // The threads report to `inbox`. A subclass calls stop_threads() in its own destructor.
  ThreadedStorage(StorageOptions options, std::unique_ptr<storage::DataDirectory> directory,
                  std::unique_ptr<storage::Wal> wal, const StartFindings& findings, node::Node& node, Inbox& inbox);
  ~ThreadedStorage() override { stop_threads(); }

  // Blocks until the log is durable or has failed, and runs the inbox's tasks meanwhile.
  void flush_all() final;
  // From now on, an exception on a disk thread wakes the inbox instead of ending the process. rethrow() and flush_all()
  // then throw it, after which this object may only be destroyed.
  void catch_exceptions();
  void rethrow();

 protected:
  // Waits for the threads to end, and drops all tasks in the inbox. Nothing else may be called afterwards.
  void stop_threads();
  void run_on(DiskThread thread, Task task) final;

 private:
  struct Threads {
    Worker flusher{"flush", Worker::Priority::normal};
    Worker housekeeper{"segments", Worker::Priority::background};
    Worker snapshots{"snapshot", Worker::Priority::background};
    Worker marker{"mark", Worker::Priority::normal};
    Worker scrubber{"scrub", Worker::Priority::background};
    std::optional<Worker> catch_up;

    void for_each(const std::function<void(Worker&)>& visit);
  };

  [[nodiscard]] MonoTime now() const final;
  [[nodiscard]] WallTime wall_time() const final;
  void run_on_loop(Task task) final { inbox_.post(std::move(task)); }

  Inbox& inbox_;
  std::unique_ptr<Threads> threads_ = std::make_unique<Threads>();
};

}  // namespace quorate::host
