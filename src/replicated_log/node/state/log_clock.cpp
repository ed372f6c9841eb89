#include "replicated_log/node/state/log_clock.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "support/base/ensure.hpp"

namespace quorate::node {

std::int64_t LogClock::advance(MonoTime now, bool is_slowed) {
  ensure(!has_started_ || now >= now_, "monotonic time does not go back");
  const std::int64_t interval_us = elapsed_us(std::exchange(now_, now), now);
  if (std::exchange(has_started_, true)) {
    // Slow down only the first second of an interval, so that a long pause does not leave the log time behind.
    fraction_us_ += interval_us - (is_slowed ? std::min<std::int64_t>(interval_us, 1'000'000) / 10 : 0);
    log_time_ = WallTime{raw(log_time_) + fraction_us_ / 1000};
    fraction_us_ %= 1000;
  }
  return interval_us;
}

void LogClock::catch_up(WallTime time) {
  if (time > log_time_) {
    log_time_ = time;
    fraction_us_ = 0;
  }
}

void LogClock::skip_to(WallTime time) {
  const TimeSkip skip{.from = skips_.empty() ? log_time_ : std::max(log_time_, skips_.back().to), .to = time};
  catch_up(time);
  if (skip.length_ms() < skip_ms_min || time > wall_time_max) {
    return;
  }
  skips_.push_back(skip);
  if (skips_.size() > formats::ClockReading::skips_max) {
    // Merge the shortest skip into the next one. That can only make a TTL end later.
    const auto shortest = std::ranges::min_element(skips_.begin(), skips_.end() - 1, {}, &TimeSkip::length_ms);
    shortest[1].from = WallTime{raw(shortest[1].from) - shortest->length_ms()};
    skips_.erase(shortest);
  }
}

void LogClock::adopt(WallTime time, std::span<const TimeSkip> skips) {
  log_time_ = time;
  fraction_us_ = 0;
  skips_.assign(skips.begin(), skips.end());
}

}  // namespace quorate::node
