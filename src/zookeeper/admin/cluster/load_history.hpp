#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "support/base/histogram.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// Request rates and latencies of one server, second by second, so that a chart is full as soon as it is opened.
class LoadHistory {
 public:
  static constexpr std::size_t seconds_max = 300;

  // All latencies since the server started, in microseconds.
  struct Totals {
    Histogram reads;
    Histogram writes;
    Histogram flushes;
  };

  // Adds a point for the time since the previous call. The first call only sets the baseline.
  void record(const Totals& totals, MonoTime now, std::uint64_t wall_second);

  [[nodiscard]] std::vector<LoadPoint> latest(std::size_t points) const;  // Oldest first.
  [[nodiscard]] const std::optional<Latencies>& latest_flushes() const { return latest_flushes_; }

 private:
  Totals previous_;
  std::optional<MonoTime> previous_time_;
  std::deque<LoadPoint> points_;
  std::optional<Latencies> latest_flushes_;
};

}  // namespace quorate::admin
