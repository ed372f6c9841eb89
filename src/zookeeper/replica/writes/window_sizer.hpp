#pragma once

#include <array>
#include <cstdint>

#include "support/base/ids.hpp"

namespace quorate::replica {

// Decides the size of a server's write window, as a multiple of its minimum size (S-210).
//
// While commits wait for a disk or the network, more writes in flight raise the throughput without adding latency. Once
// they queue for the CPU, the commit latency rises with their number. So the window grows while it is full and the
// latency stays near its recent minimum, and shrinks otherwise.
class WindowSizer {
 public:
  static constexpr double scale_max = 32;
  static constexpr std::int64_t period_ms = 10'000;

  // A write has taken `latency_us` from its submission until it was applied. `load` is the amount in flight meanwhile,
  // as a multiple of the minimum window. Call it for one write in each round trip.
  void on_commit(std::int64_t latency_us, double load, MonoTime now);
  // The window's size as a multiple of its minimum size, from 1 to scale_max.
  [[nodiscard]] double scale() const { return scale_; }

 private:
  double scale_ = 1;
  // The lowest latency in this period and in the previous one.
  std::array<std::int64_t, 2> least_us_{INT64_MAX, INT64_MAX};
  MonoTime period_end_{};
  int probes_left_ = 0;
};

}  // namespace quorate::replica
