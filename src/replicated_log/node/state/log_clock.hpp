#pragma once

// LogClock holds the node's monotonic time, and the log time that it would stamp on a new entry.
//
// The log time advances with the monotonic clock, so a step of the wall clock does not move it. Only ClockKeeper makes
// it jump. LogClock records the intervals that were jumped over as "skips", which do not count toward any TTL.

#include <cstdint>
#include <span>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/time_skip.hpp"

namespace quorate::node {

class LogClock {
 public:
  // A shorter jump is due to rounding or message delay, and is not recorded as a skip.
  static constexpr std::int64_t skip_ms_min = 10;

  // `newest` is the time of the newest entry in the restored state or log.
  explicit LogClock(WallTime newest) : log_time_(newest) {}

  // Returns the microseconds since the previous call. If `is_slowed`, the log time advances at 90 % speed.
  std::int64_t advance(MonoTime now, bool is_slowed = false);
  // Moves the log time forwards over time that has really passed, such as while the servers were down.
  void catch_up(WallTime time);
  // Moves the log time forwards over time that may not really have passed, and records the skip.
  void skip_to(WallTime time);
  // Takes over another server's log time, which may be earlier, and its skips. Only a follower may do that.
  void adopt(WallTime time, std::span<const TimeSkip> skips);

  // Both are as of the last advance().
  [[nodiscard]] MonoTime now() const { return now_; }
  [[nodiscard]] WallTime log_time() const { return log_time_; }
  // Returns the intervals that the log time has jumped over, oldest first. They do not overlap, and there are at most
  // formats::ClockReading::skips_max.
  [[nodiscard]] std::span<const TimeSkip> skips() const { return skips_; }

 private:
  MonoTime now_{};
  bool has_started_ = false;
  WallTime log_time_;
  std::int64_t fraction_us_ = 0;  // Elapsed time that does not add up to a millisecond yet.
  std::vector<TimeSkip> skips_;
};

}  // namespace quorate::node
