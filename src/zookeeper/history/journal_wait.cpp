#include "zookeeper/history/journal_wait.hpp"

#include <algorithm>

namespace quorate::history {

bool JournalWait::must_wait(const State& state, MonoTime now) {
  constexpr std::int64_t goal_interval_ms = 100;
  is_slow_ = is_slow_ && state.unwritten_bytes > 0;
  if (is_slow_ || !state.is_crowded) {
    return false;
  }
  while (!goals_.empty() && state.applied >= goals_.front().applied &&
         state.written_bytes >= goals_.front().written_bytes) {
    goals_.pop_front();
  }
  if (!goals_.empty() && now >= goals_.front().deadline) {
    goals_.clear();
    is_slow_ = true;
    return false;
  }
  const MonoTime deadline = after_ms(now, wait_ms_max);
  if (goals_.empty() || deadline >= after_ms(goals_.back().deadline, goal_interval_ms)) {
    goals_.push_back({.applied = state.committed,
                      .written_bytes = state.written_bytes + std::min(progress_bytes_min, state.unwritten_bytes),
                      .deadline = deadline});
  }
  return true;
}

}  // namespace quorate::history
