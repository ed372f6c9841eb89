#pragma once

// ThreadedHost is the MachineHost of a real member. It saves frozen views on a thread that it starts for the first one.

#include <functional>
#include <optional>
#include <utility>

#include "host/posix/worker.hpp"
#include "rsm/machine/save_job.hpp"

namespace quorate::rsm {

class ThreadedHost final : public MachineHost {
 public:
  // `wake` is called on the saving thread when records are ready. The destructor waits for a running save().
  ThreadedHost(Maker maker, const std::filesystem::path& directory, std::function<void()> wake,
               std::function<bool()> is_closing)
      : MachineHost(std::move(maker), directory / "scratch"),
        wake_(std::move(wake)),
        is_closing_(std::move(is_closing)) {}

  void start(const std::shared_ptr<SaveJob>& job) override {
    constexpr std::size_t batches_max = 16;
    if (!worker_) {
      worker_.emplace("save", host::Worker::Priority::background);
    }
    worker_->post([this, job] { job->run(batches_max, wake_); });
  }
  [[nodiscard]] bool is_closing() const override { return is_closing_(); }

 private:
  std::function<void()> wake_;
  std::function<bool()> is_closing_;
  std::optional<host::Worker> worker_;
};

}  // namespace quorate::rsm
