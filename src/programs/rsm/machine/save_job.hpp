#pragma once

// SaveJob saves one state, and hands its records to the member's loop. A frozen view is saved in the background,
// through a bounded queue. Without one, the queue may take the whole state, so that apply() need not wait for the disk.

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "programs/rsm/machine/stored_form.hpp"

namespace quorate::rsm {

class SaveJob : public std::enable_shared_from_this<SaveJob> {
 public:
  // The job keeps `instance` alive until the view is destroyed, because the view may refer to it.
  SaveJob(MachineHost& host, std::shared_ptr<Instance> instance, WallTime time)
      : host_(host), time_(time), instance_(std::move(instance)) {}

  // Runs on the state machine's thread. It has the host save a frozen view, or else saves the state itself.
  void begin();
  // Runs on the saving thread. It blocks while `batches_max` batches are queued, and calls `on_news` after each change
  // of the queue.
  void run(std::size_t batches_max, const std::function<void()>& on_news);

  // ---- In the member's loop.
  // Writes one batch of items, if there is one. Returns the outcome after the last one.
  std::optional<quorate::Result<SavedState>> drain(const formats::ItemWriter& write);
  [[nodiscard]] bool has_news() const;
  // Blocks until has_news().
  void await_news();
  // Discards the remaining records.
  void abandon();
  // Returns true once the save has finished and the view is destroyed.
  [[nodiscard]] bool has_ended() const { return has_ended_; }

 private:
  using Batch = std::vector<std::string>;

  void end(quorate::Result<SavedState> outcome);

  MachineHost& host_;
  const WallTime time_;
  std::shared_ptr<Instance> instance_;
  std::unique_ptr<FrozenState> view_;
  std::atomic<bool> is_abandoned_ = false;  // These two change under the mutex.
  std::atomic<bool> has_ended_ = false;
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Batch> batches_;
  std::optional<quorate::Result<SavedState>> outcome_;
};

}  // namespace quorate::rsm
