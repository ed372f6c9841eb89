#pragma once

// StateSaver produces the items and attachments of one snapshot at a time. It calls none of the user's code, and leaves
// that to the job that it hands out.

#include <memory>
#include <optional>
#include <utility>

#include "programs/rsm/machine/save_job.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::rsm {

class StateSaver : private Immovable {
 public:
  explicit StateSaver(MachineHost& host) : host_(host) {}
  ~StateSaver() { abandon(); }

  // Returns true while a save() is running, even if that snapshot was abandoned.
  [[nodiscard]] bool is_busy() const { return job_ && !job_->has_ended(); }
  void begin(const std::shared_ptr<Instance>& instance, WallTime time, formats::ItemWriter write);
  // Returns the job of a new snapshot once, and otherwise null. It must begin before another command is applied.
  [[nodiscard]] std::shared_ptr<SaveJob> take_job() { return std::exchange(is_job_new_, false) ? job_ : nullptr; }
  // Writes some more items. Returns the outcome after the last one.
  std::optional<quorate::Result<SavedState>> step();
  // Whether step() would find nothing to do.
  [[nodiscard]] bool is_waiting() const { return write_ && job_ && !job_->has_news(); }
  // Makes step() begin the job and block until it has output, for callers that have nothing else to do.
  void block() { blocks_ = true; }
  void abandon();

 private:
  MachineHost& host_;
  formats::ItemWriter write_;  // Empty unless a job is being drained.
  std::shared_ptr<SaveJob> job_;
  bool is_job_new_ = false;
  bool blocks_ = false;
};

}  // namespace quorate::rsm
