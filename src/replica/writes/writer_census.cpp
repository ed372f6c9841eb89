#include "replica/writes/writer_census.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {

bool WriterCensus::tick(MonoTime now) {
  constexpr int periods_held = 4;
  if (now < period_end_) {
    return has_light_writer();
  }
  period_end_ = after_ms(now, period_ms);
  const bool is_uneven_now = is_uneven();
  const bool is_confirmed = std::exchange(was_uneven_, is_uneven_now) || has_light_writer();
  periods_left_ = is_uneven_now && is_confirmed ? periods_held : std::max(periods_left_ - 1, 0);
  if (std::exchange(has_writes_, false)) {
    counts_ = {};
    multiplier_ = (multiplier_ * 0xD1342543DE82EF95 + 2) | 1U;
  }
  return has_light_writer();
}

// A light writer has at most an eighth of the writes of the session that the average write comes from.
bool WriterCensus::is_uneven() const {
  constexpr std::uint64_t light_share = 8;
  if (!has_writes_) {
    return false;
  }
  std::uint64_t squares = 0;
  std::uint64_t writes = 0;
  std::uint64_t least = UINT32_MAX;
  for (const std::uint64_t count : counts_) {
    writes += count;
    squares += count * count;
    least = count == 0 ? least : std::min(least, count);
  }
  return least * light_share <= squares / writes;
}

}  // namespace quorate::replica
