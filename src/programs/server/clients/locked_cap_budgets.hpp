#pragma once

#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/caps/cap_budgets.hpp"

namespace quorate::server {

// The token buckets of the rate caps, shared by all client loops. Only capped requests take the lock.
class LockedCapBudgets final : public replica::CapBudgets {
 public:
  [[nodiscard]] replica::CapGrant take(const replica::CapMeter& meter, std::int64_t wanted, MonoTime now) override {
    const std::lock_guard lock(mutex_);
    return CapBudgets::take(meter, wanted, now);
  }
  void settle(const replica::CapMeter& meter, std::int64_t tokens, MonoTime now) override {
    const std::lock_guard lock(mutex_);
    CapBudgets::settle(meter, tokens, now);
  }
  void note_hold(replica::CapHold hold) override {
    const std::lock_guard lock(mutex_);
    CapBudgets::note_hold(std::move(hold));
  }
  [[nodiscard]] std::vector<replica::CapHold> recent_holds(MonoTime now) override {
    const std::lock_guard lock(mutex_);
    return CapBudgets::recent_holds(now);
  }

 private:
  std::mutex mutex_;
};

}  // namespace quorate::server
