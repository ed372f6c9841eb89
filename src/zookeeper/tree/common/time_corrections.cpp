#include "zookeeper/tree/common/time_corrections.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace quorate::tree {

bool TimeCorrections::add(const TimeCorrection& correction) {
  const TimeCorrection previous = all_.empty() ? TimeCorrection{} : all_.back();
  if (all_.size() == count_max || correction.zxid <= previous.zxid || correction.since < previous.at ||
      correction.at < correction.since || correction.at > wall_time_max || correction.shift_ms > raw(correction.at) ||
      correction.shift_ms < -raw(wall_time_max)) {
    return false;
  }
  all_.push_back(correction);
  shift_ms_ = correction.shift_ms;
  return true;
}

bool TimeCorrections::correct(Zxid zxid, WallTime at, WallTime wanted, WallTime since) {
  const std::int64_t shift_ms = raw(at) - raw(wanted);
  const WallTime earliest = all_.empty() ? WallTime{} : all_.back().at;
  // A clock that was behind leaves no jump in the log, so the start of its error is unknown and `at` is used.
  since = shift_ms > shift_ms_ ? std::min(std::max(since, earliest), at) : at;
  return add({.zxid = zxid, .at = at, .since = since, .shift_ms = shift_ms});
}

std::int64_t TimeCorrections::shift_ms_at(Zxid zxid) const {
  const auto later = std::ranges::lower_bound(all_, zxid, {}, &TimeCorrection::zxid);
  return later == all_.begin() ? 0 : std::prev(later)->shift_ms;
}

std::int64_t TimeCorrections::cluster_time_of(std::int64_t log_time) const {
  std::int64_t latest = INT64_MAX;  // The cluster time at which the later corrections begin.
  for (const TimeCorrection& correction : std::views::reverse(all_)) {
    if (log_time >= raw(correction.since)) {
      return std::clamp<std::int64_t>(std::min(log_time, raw(wall_time_max)) - correction.shift_ms, 0, latest);
    }
    latest = std::clamp<std::int64_t>(raw(correction.since) - correction.shift_ms, 0, latest);
  }
  return std::min(log_time, latest);
}

std::int64_t TimeCorrections::log_time_of(std::int64_t cluster_time) const {
  if (cluster_time < 0 || cluster_time > raw(wall_time_max)) {
    return cluster_time;
  }
  std::int64_t latest = INT64_MAX;
  for (const TimeCorrection& correction : std::views::reverse(all_)) {
    if (cluster_time + correction.shift_ms >= raw(correction.since)) {
      return std::min(cluster_time + correction.shift_ms, latest);
    }
    latest = raw(correction.since) - 1;
  }
  return std::min(cluster_time, latest);
}

std::int64_t TimeCorrections::age_ms(Zxid mzxid, WallTime mtime, WallTime now, std::span<const TimeSkip> skips) const {
  const std::int64_t changed = raw(mtime) + shift_ms_at(mzxid);
  std::int64_t skipped_ms = 0;
  for (const TimeSkip& skip : skips) {
    skipped_ms += raw(skip.to) - std::clamp(changed, raw(skip.from), raw(skip.to));
  }
  std::int64_t corrected_ms = 0;
  std::int64_t before_ms = 0;
  for (const TimeCorrection& correction : all_) {
    const std::int64_t step_ms = correction.shift_ms - std::exchange(before_ms, correction.shift_ms);
    corrected_ms += step_ms > 0 && changed < raw(correction.since) ? step_ms : 0;
  }
  // A correction and a skip may describe the same clock jump, which must not be subtracted twice.
  return raw(now) - changed - std::max(skipped_ms, corrected_ms);
}

std::uint64_t TimeCorrections::digest() const {
  constexpr std::uint64_t multiplier = 0x9E3779B97F4A7C15;
  std::uint64_t sum = 0;
  for (const TimeCorrection& each : all_) {
    for (const std::int64_t field : {raw(each.zxid), raw(each.at), raw(each.since), each.shift_ms}) {
      sum = (sum + static_cast<std::uint64_t>(field)) * multiplier;
    }
  }
  return sum;
}

}  // namespace quorate::tree
