#pragma once

#include <cstdint>

#include "support/base/prng.hpp"

namespace quorate::replica {

// Samples events of one kind at random. The gap between samples adapts to the load, so that about `picks_a_second` are
// picked. If events are rarer than that, all are picked. An event that is not picked costs one decrement.
class SamplingGap {
 public:
  explicit SamplingGap(std::uint32_t picks_a_second) : picks_a_second_(picks_a_second) {}

  // Counts an event. If it returns true, call pick().
  [[nodiscard]] bool is_due() { return --countdown_ == 0; }
  // Returns the sample's weight, which is the number of events that it represents.
  std::uint32_t pick(Prng& prng);
  // Adapts the gap to the load. Call it about once a second, with the time since the last call.
  void adapt(std::uint64_t period_ms, Prng& prng);

 private:
  void draw(Prng& prng);

  std::uint32_t countdown_ = 1;
  std::uint32_t gap_ = 1;
  std::uint32_t mean_gap_ = 1;
  std::uint32_t picks_a_second_;
  std::uint32_t picked_ = 0;   // The samples picked since adapt().
  std::uint64_t counted_ = 0;  // The total weight of those samples.
};

}  // namespace quorate::replica
