#include "zookeeper/replica/writes/writer_census.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {

bool WriterCensus::tick(MonoTime now) {
  constexpr int periods_held = 4;
  // After a period with few writes, keep the result true for two periods. One would not be enough, because a burst may
  // begin just before that period ends.
  constexpr int periods_held_after_low = 2;
  if (now < period_end_) {
    return has_light_writer();
  }
  period_end_ = after_ms(now, period_ms);
  const Load found = load();
  const bool is_uneven_now = found == Load::uneven;
  const bool is_confirmed = std::exchange(was_uneven_, is_uneven_now) || has_light_writer();
  periods_left_ = is_uneven_now && is_confirmed ? periods_held : std::max(periods_left_ - 1, 0);
  if (found == Load::low) {
    periods_left_ = std::max(periods_left_, periods_held_after_low);
  }
  if (std::exchange(has_writes_, false)) {
    counts_ = {};
    multiplier_ = (multiplier_ * 0xD1342543DE82EF95 + 2) | 1U;
  }
  return has_light_writer();
}

// Classifies the period's writes. The load is uneven if the least active session wrote at most a third as much as a
// typical busy session. "Typical" is the mean count weighted by the counts themselves (squares / writes).
WriterCensus::Load WriterCensus::load() const {
  constexpr std::uint64_t light_share = 3;
  constexpr std::uint64_t low_writes = 256;
  if (!has_writes_) {
    return Load::none;
  }
  std::uint64_t squares = 0;
  std::uint64_t writes = 0;
  std::uint64_t least = UINT32_MAX;
  for (const std::uint64_t count : counts_) {
    writes += count;
    squares += count * count;
    least = count == 0 ? least : std::min(least, count);
  }
  if (writes < low_writes) {
    return Load::low;
  }
  return least * light_share <= squares / writes ? Load::uneven : Load::even;
}

}  // namespace quorate::replica
