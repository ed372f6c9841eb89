#pragma once

#include <cstddef>

#include "support/base/ids.hpp"

namespace quorate::replica {

// Spaces out large writes, so that they do not keep the disks and links full (S-210).
//
// Limiting the writes in flight is not enough, because a write causes more disk work after it is answered: the history,
// the next log segment and snapshots. So large writes are sent in bursts. After a burst is answered, the next burst
// waits for a pause that is proportional to the answer's latency.
class BulkPacer {
 public:
  explicit BulkPacer(std::size_t burst_bytes) : burst_bytes_(burst_bytes) {}

  [[nodiscard]] bool is_open(MonoTime now) const { return !awaits_answer_ && now >= pause_end_; }
  [[nodiscard]] bool awaits_answer() const { return awaits_answer_; }
  [[nodiscard]] MonoTime pause_end() const { return pause_end_; }

  // Counts a large write that is submitted. If awaits_answer() is true afterwards, it is the last one of its burst.
  void on_submitted(std::size_t bytes, MonoTime now);
  // The last write of the burst has been answered, or its connection is gone.
  void on_answered(MonoTime now);

 private:
  std::size_t burst_bytes_;
  std::size_t submitted_bytes_ = 0;
  bool awaits_answer_ = false;
  MonoTime burst_end_{};
  MonoTime pause_end_{};
};

}  // namespace quorate::replica
