#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "support/base/ids.hpp"

namespace quorate::host {

// Estimates the round trip of a link from its pings. Load only ever adds to a sample, so the estimate is the shortest
// of the recent ones.
class RoundTripMeter {
 public:
  void on_ping(MonoTime now) { pinged_ = pinged_.value_or(now); }
  void on_pong(MonoTime now) {
    if (pinged_) {
      samples_us_[count_++ % samples_us_.size()] = elapsed_us(*pinged_, now);
      pinged_.reset();
    }
  }
  // Returns 0 before the first sample.
  [[nodiscard]] std::int64_t shortest_us() const {
    return count_ == 0 ? 0 : std::ranges::min(std::span(samples_us_).first(std::min(count_, samples_us_.size())));
  }

 private:
  std::optional<MonoTime> pinged_;
  std::array<std::int64_t, 8> samples_us_{};
  std::size_t count_ = 0;
};

}  // namespace quorate::host
