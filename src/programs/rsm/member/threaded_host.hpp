#pragma once

// ThreadedHost is the MachineHost of a real member. It saves frozen views on one thread, and loads the leader's
// snapshots on another. Each thread is started for its first job.

#include <functional>
#include <optional>
#include <utility>

#include "programs/rsm/machine/load_job.hpp"
#include "programs/rsm/machine/save_job.hpp"
#include "replicated_log/host/posix/worker.hpp"

namespace quorate::rsm {

class ThreadedHost final : public MachineHost {
 public:
  // `wake` is called on those threads when records or a state are ready. The destructor waits for their jobs.
  ThreadedHost(Maker maker, const std::filesystem::path& directory, std::function<void()> wake,
               std::function<bool()> is_closing)
      : MachineHost(std::move(maker), directory / "scratch"),
        wake_(std::move(wake)),
        is_closing_(std::move(is_closing)) {}

  void start(const std::shared_ptr<SaveJob>& job) override {
    constexpr std::size_t batches_max = 16;
    started(saver_, "save").post([this, job] { job->run(batches_max, wake_); });
  }
  void start_load(const std::shared_ptr<LoadJob>& job) override {
    started(loader_, "load").post([this, job] {
      job->run();
      wake_();
    });
  }
  void discard(std::shared_ptr<Instance> former) override {
    started(loader_, "load").post([former = std::move(former)] {});
  }
  [[nodiscard]] bool is_closing() const override { return is_closing_(); }

 private:
  static host::Worker& started(std::optional<host::Worker>& worker, const char* name) {
    return worker ? *worker : worker.emplace(name, host::Worker::Priority::background);
  }

  std::function<void()> wake_;
  std::function<bool()> is_closing_;
  std::optional<host::Worker> saver_;
  std::optional<host::Worker> loader_;
};

}  // namespace quorate::rsm
