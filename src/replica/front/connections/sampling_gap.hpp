#pragma once

#include <cstdint>

#include "base/prng.hpp"

namespace quorate::replica {

// Picks events of one kind at random. The gap between picks follows the load, so that about `picks_a_second` are picked
// at any rate, and every event is picked at a lower one. An event that is not picked costs one decrement.
class SamplingGap {
 public:
  explicit SamplingGap(std::uint32_t picks_a_second) : picks_a_second_(picks_a_second) {}

  // Counts an event. If it returns true, call pick().
  [[nodiscard]] bool is_due() { return --countdown_ == 0; }
  // Returns how many events this one stands for.
  std::uint32_t pick(Prng& prng);
  // About once a second, with the time since the last call.
  void adapt(std::uint64_t period_ms, Prng& prng);

 private:
  void draw(Prng& prng);

  std::uint32_t countdown_ = 1;
  std::uint32_t gap_ = 1;
  std::uint32_t mean_gap_ = 1;
  std::uint32_t picks_a_second_;
  std::uint32_t picked_ = 0;   // Since adapt(),
  std::uint64_t counted_ = 0;  // and the events that they stand for.
};

}  // namespace quorate::replica
