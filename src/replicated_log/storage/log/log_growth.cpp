#include "replicated_log/storage/log/log_growth.hpp"

#include <algorithm>
#include <iterator>

namespace quorate::storage {

namespace {

// The distance between milestones, and so the precision of the estimate.
constexpr std::uint64_t milestone_bytes = 256U << 10;
// Up to this many bytes of log never trigger a snapshot, however full the disk is.
constexpr std::uint64_t growth_min = 4 * milestone_bytes;

}  // namespace

void LogGrowth::add(Index last, std::uint64_t bytes) {
  written_ += bytes;
  if (raw(last) != 0 && (milestones_.empty() || written_ - milestones_.back().written >= milestone_bytes)) {
    while (!milestones_.empty() && milestones_.back().index >= last) {
      milestones_.pop_back();  // The flush has replaced this entry.
    }
    milestones_.push_back({.index = last, .written = written_});
  }
}

void LogGrowth::restart(Index snapshot) {
  milestones_.assign(1, {.index = snapshot, .written = written_});
  recovered_.written = 0;
}

void LogGrowth::forget_before(Index index) {
  while (milestones_.size() > 1 && milestones_[1].index < index) {
    milestones_.pop_front();
  }
}

std::uint64_t LogGrowth::bytes_since(Index index) const {
  const auto later = std::ranges::upper_bound(milestones_, index, {}, &Milestone::index);
  const std::uint64_t before = later == milestones_.begin() ? 0 : std::prev(later)->written;
  return written_ - before + (index < recovered_.index ? recovered_.written : 0);
}

bool LogGrowth::exceeds_limit(Index snapshot) const {
  return bytes_since(snapshot) > std::max(limit_, growth_min);
}

}  // namespace quorate::storage
