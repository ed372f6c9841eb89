#include "zookeeper/replica/writes/window_budget.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {

void WindowBudget::publish(std::uint64_t first_unapplied, MonoTime now) {
  double load = 0;
  for (const Mailbox* front : fronts_) {
    load += front->window_load;
  }
  peak_load_ = std::max(peak_load_, load);
  if (timed_ && timed_->number < first_unapplied) {
    sizer_.on_commit(elapsed_us(timed_->since, now), std::exchange(peak_load_, 0), now);
    timed_.reset();
  }
  const double equal_share = sizer_.scale() / static_cast<double>(fronts_.size());
  for (Mailbox* front : fronts_) {
    front->window_share = std::max(equal_share, sizer_.scale() - (load - front->window_load));
  }
}

}  // namespace quorate::replica
