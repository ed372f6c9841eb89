#pragma once

// StateSaver produces the items and attachments of one snapshot at a time. If the state machine offers a frozen view,
// that is saved in the background. Otherwise the state is saved synchronously.

#include <memory>
#include <optional>

#include "rsm/machine/save_job.hpp"

namespace quorate::rsm {

class StateSaver {
 public:
  explicit StateSaver(MachineHost& host) : host_(host) {}
  ~StateSaver() { abandon(); }
  StateSaver(const StateSaver&) = delete;
  StateSaver& operator=(const StateSaver&) = delete;

  // Returns true while a view's save() is running, even if that snapshot was abandoned.
  [[nodiscard]] bool is_busy() const { return job_ && !job_->has_ended(); }
  void begin(const std::shared_ptr<Instance>& instance, WallTime time, formats::ItemWriter write);
  // Writes some more items. Returns the outcome after the last one.
  std::optional<quorate::Result<SavedState>> step();
  // Whether step() would find nothing to do.
  [[nodiscard]] bool is_waiting() const { return write_ && job_ && !job_->has_news(); }
  // Makes step() block until the background job has output, for callers that have nothing else to do.
  void block() { blocks_ = true; }
  void abandon();

 private:
  MachineHost& host_;
  formats::ItemWriter write_;  // Empty unless a job is being drained.
  std::shared_ptr<SaveJob> job_;
  std::optional<quorate::Result<SavedState>> outcome_;
  bool blocks_ = false;
};

}  // namespace quorate::rsm
