#pragma once

// The two clocks of a simulated server, which are derived from the true simulated time (`world`). The monotonic clock
// may run fast or slow (F-402). The wall clock may also jump forwards or backwards (F-401).

#include <algorithm>
#include <cstdint>

#include "support/base/ids.hpp"

namespace quorate::sim {

class Clock {
 public:
  // `start_us` is the machine's uptime when the run begins, and so the first reading of its monotonic clock.
  explicit Clock(std::int64_t start_us = 0) : start_us_(start_us), shown_(MonoTime{start_us}) {}

  // Returns the wall time that a perfect clock would show.
  [[nodiscard]] static WallTime true_time(MonoTime world) { return WallTime{epoch_ms + raw(world) / 1000}; }

  [[nodiscard]] MonoTime monotonic(MonoTime world) const {
    const std::int64_t elapsed = elapsed_us(anchor_, world);
    return after_us(shown_, elapsed + elapsed * drift_ppm_ / 1'000'000);
  }
  [[nodiscard]] WallTime wall(MonoTime world) const {
    return WallTime{
        std::max<std::int64_t>(0, epoch_ms + (raw(monotonic(world)) - start_us_) / 1000 + wall_ahead_ms_ + error_ms_)};
  }
  // Returns how much true time passes while this clock advances by `microseconds`.
  [[nodiscard]] std::int64_t world_us(std::int64_t microseconds) const {
    return microseconds * 1'000'000 / (1'000'000 + drift_ppm_);
  }
  // Changes the clock's rate from the time `world` on. `ppm` must be greater than -1'000'000.
  void set_drift(MonoTime world, std::int64_t ppm) {
    shown_ = monotonic(world);
    anchor_ = world;
    drift_ppm_ = ppm;
    has_drifted_ = has_drifted_ || ppm != 0;
  }
  [[nodiscard]] std::int64_t drift_ppm() const { return drift_ppm_; }
  // Returns whether the clock has ever run at a wrong rate in this run.
  [[nodiscard]] bool has_drifted() const { return has_drifted_; }
  void jump_wall(std::int64_t milliseconds) {
    wall_ahead_ms_ += milliseconds;
    has_jumped_ = true;
  }
  // Returns whether jump_wall() has ever been called in this run.
  [[nodiscard]] bool has_jumped() const { return has_jumped_; }
  // Sets an extra offset of the wall clock, replacing the previous one. Unlike jump_wall(), this does not affect
  // has_jumped().
  void set_wall_error(std::int64_t milliseconds) { error_ms_ = milliseconds; }

 private:
  static constexpr std::int64_t epoch_ms = 1'700'000'000'000;

  std::int64_t start_us_;
  MonoTime anchor_{};
  MonoTime shown_;
  std::int64_t drift_ppm_ = 0;
  bool has_drifted_ = false;
  std::int64_t wall_ahead_ms_ = 0;
  bool has_jumped_ = false;
  std::int64_t error_ms_ = 0;
};

}  // namespace quorate::sim
