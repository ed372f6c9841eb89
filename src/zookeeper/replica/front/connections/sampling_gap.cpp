#include "zookeeper/replica/front/connections/sampling_gap.hpp"

#include <algorithm>

namespace quorate::replica {
namespace {

constexpr std::uint32_t mean_gap_max = 1U << 20;

}  // namespace

std::uint32_t SamplingGap::pick(Prng& prng) {
  const std::uint32_t weight = gap_;
  counted_ += weight;
  ++picked_;
  // After `picks_a_second_` samples, the gap doubles with every further quarter of that number.
  if (picked_ > picks_a_second_ && picked_ % std::max(picks_a_second_ / 4, 1U) == 0) {
    mean_gap_ = std::min(2 * mean_gap_, mean_gap_max);
  }
  draw(prng);
  return weight;
}

void SamplingGap::adapt(std::uint64_t period_ms, Prng& prng) {
  const std::uint64_t a_second = (counted_ + gap_ - countdown_) * 1000 / period_ms;
  mean_gap_ = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(a_second / picks_a_second_, 1, mean_gap_max));
  picked_ = 0;
  counted_ = 0;
  draw(prng);  // Draw again, so that the next event does not get the large weight left over from a burst.
}

// Draws a random gap. With a fixed gap, a client that repeats a sequence could have the same request sampled each time.
void SamplingGap::draw(Prng& prng) {
  gap_ = 1 + static_cast<std::uint32_t>(prng.below((2 * std::uint64_t{mean_gap_}) - 1));
  countdown_ = gap_;
}

}  // namespace quorate::replica
