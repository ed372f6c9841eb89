#include "zookeeper/replica/members/full_disk_eviction.hpp"

namespace quorate::replica {

bool FullDiskEviction::update(bool is_full, Index last, Index foreign_write, MonoTime now) {
  // Time for the writes that were in flight when the disk filled up to reach the log.
  constexpr std::int64_t settle_us = 1'000'000;
  // Other servers must keep writing for this long. A shorter series may only be the backlog of servers whose disks are
  // full too.
  constexpr std::int64_t series_us = 5'000'000;
  constexpr std::int64_t pause_us = 30'000'000;
  if (!is_full) {
    had_space_ = now;
  }
  if (elapsed_us(had_space_, now) <= settle_us) {
    seen_ = last;
    last_write_.reset();
    return false;
  }
  const auto is_in_series = [&] { return last_write_ && elapsed_us(*last_write_, now) < pause_us; };
  if (foreign_write > seen_) {
    seen_ = foreign_write;
    first_write_ = is_in_series() ? first_write_ : now;
    last_write_ = now;
  }
  return is_in_series() && elapsed_us(first_write_, *last_write_) > series_us;
}

}  // namespace quorate::replica
