#include "zookeeper/replica/front/connections/bulk_pacer.hpp"

#include <algorithm>

namespace quorate::replica {

void BulkPacer::on_submitted(std::size_t bytes, MonoTime now) {
  submitted_bytes_ += bytes;
  if (submitted_bytes_ >= burst_bytes_) {
    submitted_bytes_ = 0;
    awaits_answer_ = true;
    burst_end_ = now;
  }
}

void BulkPacer::on_answered(MonoTime now) {
  constexpr std::int64_t pause_factor = 4;
  // A slow answer due to an election or a distant leader must not cause a long pause.
  constexpr std::int64_t pause_us_max = 100'000;
  awaits_answer_ = false;
  pause_end_ = after_us(now, std::min(pause_factor * elapsed_us(burst_end_, now), pause_us_max));
}

}  // namespace quorate::replica
