#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "support/base/ids.hpp"

namespace quorate::replica {

// The current time as last reported to a front. The clock never goes back. It also detects stalls of the event loop, so
// that clients do not time out because of a period in which the server did not run.
class FrontClock {
 public:
  [[nodiscard]] MonoTime now() const { return now_; }
  // The end of the last gap of more than a second between two calls of begin_turn().
  [[nodiscard]] MonoTime awake_since() const { return awake_since_; }

  void advance(MonoTime time) { now_ = std::max(now_, time); }
  void begin_turn(MonoTime time) {
    constexpr std::int64_t stall_us = 1'000'000;
    if (elapsed_us(std::exchange(last_turn_, time), time) > stall_us) {
      awake_since_ = time;
    }
    advance(time);
  }

 private:
  MonoTime now_{};
  MonoTime last_turn_{};
  MonoTime awake_since_{};
};

}  // namespace quorate::replica
