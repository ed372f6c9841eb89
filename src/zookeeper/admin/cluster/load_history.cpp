#include "zookeeper/admin/cluster/load_history.hpp"

#include <algorithm>

namespace quorate::admin {
namespace {

Latencies latencies_since(const Histogram& earlier, const Histogram& total, std::uint64_t period_us) {
  if (total.count() == earlier.count()) {
    return {};
  }
  Histogram recent = total;
  recent.subtract(earlier);
  return {.rate = std::max<std::uint64_t>(((recent.count() * 1'000'000) + (period_us / 2)) / period_us, 1),
          .p50_us = recent.percentile(0.5),
          .p99_us = recent.percentile(0.99)};
}

}  // namespace

void LoadHistory::record(const Totals& totals, MonoTime now, std::uint64_t wall_second) {
  if (previous_time_) {
    const auto period_us = static_cast<std::uint64_t>(std::max<std::int64_t>(elapsed_us(*previous_time_, now), 1));
    while (!points_.empty() && points_.back().second >= wall_second) {
      points_.pop_back();  // The clock was set back.
    }
    if (points_.size() == seconds_max) {
      points_.pop_front();
    }
    points_.push_back({.second = wall_second,
                       .reads = latencies_since(previous_.reads, totals.reads, period_us),
                       .writes = latencies_since(previous_.writes, totals.writes, period_us),
                       .flushes = latencies_since(previous_.flushes, totals.flushes, period_us)});
    if (points_.back().flushes.rate > 0) {
      latest_flushes_ = points_.back().flushes;
    }
  }
  previous_ = totals;
  previous_time_ = now;
}

std::vector<LoadPoint> LoadHistory::latest(std::size_t points) const {
  return {points_.end() - static_cast<std::ptrdiff_t>(std::min(points, points_.size())), points_.end()};
}

}  // namespace quorate::admin
