#pragma once

// LogClock holds the replica's monotonic time, and decides the wall-clock time that a leader stamps on new entries.
//
// Entry times never go back, even if the system clock does or the previous leader's clock was ahead. They do
// not freeze in that case either: they advance with the monotonic clock until the system clock has caught up.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/ensure.hpp"
#include "base/ids.hpp"

namespace quorate::replica {

class LogClock {
 public:
  // `newest` is the time of the newest entry in the restored state or log.
  explicit LogClock(WallTime newest) : base_(newest), log_time_(newest) {}

  // Takes the system's two clocks, and returns the microseconds since the previous call.
  std::int64_t advance(MonoTime now, WallTime wall, bool is_leader) {
    ensure(!has_started_ || now >= now_, "monotonic time does not go back");
    anchor_ = std::exchange(has_started_, true) ? anchor_ : now;
    log_time_ = WallTime{raw(base_) + elapsed_us(anchor_, now) / 1000};
    // A follower stamps no entries, so its time may go back.
    if (wall >= log_time_ || !is_leader) {
      log_time_ = base_ = wall;
      anchor_ = now;
    }
    return elapsed_us(std::exchange(now_, now), now);
  }

  // Call it on becoming leader, with the time of the newest entry in the log.
  void begin_leading(WallTime newest) {
    log_time_ = base_ = std::max(log_time_, newest);
    anchor_ = now_;
  }

  // Both are as of the last advance().
  [[nodiscard]] MonoTime now() const { return now_; }
  [[nodiscard]] WallTime log_time() const { return log_time_; }

 private:
  MonoTime now_{};
  bool has_started_ = false;
  MonoTime anchor_{};
  WallTime base_;  // The log's time at `anchor_`.
  WallTime log_time_;
};

}  // namespace quorate::replica
