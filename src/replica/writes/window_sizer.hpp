#pragma once

#include <array>
#include <cstdint>

#include "base/ids.hpp"

namespace quorate::replica {

// Decides by what factor a server's write window exceeds its floor (S-210).
//
// While a commit waits for a disk or a link, more writes in flight raise the throughput and delay nobody. Once they
// queue for the processor, the commit latency rises with their number. So the window grows while it is full and the
// latency stays near its recent minimum, and shrinks otherwise.
class WindowSizer {
 public:
  static constexpr double scale_max = 32;
  static constexpr std::int64_t period_ms = 10'000;

  // A write has taken `latency_us` from its submission until it was applied. `load` is what was in flight meanwhile, in
  // multiples of the floor. Call it for one write in each round trip.
  void on_commit(std::int64_t latency_us, double load, MonoTime now);
  // From 1 to scale_max.
  [[nodiscard]] double scale() const { return scale_; }

 private:
  double scale_ = 1;
  std::array<std::int64_t, 2> least_us_{INT64_MAX, INT64_MAX};  // Of this period, and of the one before.
  MonoTime period_end_{};
  int probes_left_ = 0;
};

}  // namespace quorate::replica
