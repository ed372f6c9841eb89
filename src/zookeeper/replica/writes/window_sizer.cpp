#include "zookeeper/replica/writes/window_sizer.hpp"

#include <algorithm>

namespace quorate::replica {

void WindowSizer::on_commit(std::int64_t latency_us, double load, MonoTime now) {
  // Latency up to this far above the minimum does not count as queueing. Even with a small window, a write that arrives
  // during a flush has to wait for two flushes.
  constexpr std::int64_t tolerance_us = 2000;
  // Commits that are faster than this are CPU-bound, and the minimum window is enough for them.
  constexpr std::int64_t waiting_us_min = 1000;
  constexpr int probes = 3;
  if (now >= period_end_) {
    // Start each period by measuring a few commits with the minimum window. With a window that is always full, queueing
    // delay would otherwise be mistaken for the minimum latency.
    period_end_ = after_ms(now, period_ms);
    least_us_ = {INT64_MAX, least_us_[0]};
    probes_left_ = scale_ > 1 ? probes : 0;
  }
  least_us_[0] = std::min(least_us_[0], latency_us);
  const std::int64_t least_us = std::min(least_us_[0], least_us_[1]);
  const bool is_queueing = latency_us > least_us + std::max(least_us / 2, tolerance_us);
  if (probes_left_ > 0 || least_us < waiting_us_min) {
    probes_left_ = std::max(probes_left_ - 1, 0);
    scale_ = 1;
  } else if (is_queueing || load < scale_ / 4) {
    scale_ = std::max(scale_ * 0.875, 1.0);
  } else if (load > scale_ / 2) {
    scale_ = std::min(scale_ * 1.5, scale_max);
  }
}

}  // namespace quorate::replica
