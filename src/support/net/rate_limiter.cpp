#include "support/net/rate_limiter.hpp"

#include <algorithm>

namespace quorate::net {

MonoTime RateLimiter::next_token(const std::string& host, MonoTime now) const {
  const auto own = full_at_.find(host);
  if (own == full_at_.end() && full_at_.size() < hosts_max) {
    return now;
  }
  return std::max(now, after_us(own != full_at_.end() ? own->second : shared_full_at_, -(burst_ - 1) * interval_us_));
}

void RateLimiter::reserve_token(const std::string& host, MonoTime now) {
  if (full_at_.size() >= hosts_max && now >= next_sweep_) {
    next_sweep_ = after_ms(now, 1000);
    std::erase_if(full_at_, [now](const auto& bucket) { return bucket.second <= now; });
  }
  MonoTime& full = full_at_.size() < hosts_max || full_at_.contains(host) ? full_at_[host] : shared_full_at_;
  full = after_us(std::max(full, now), interval_us_);
}

bool RateLimiter::take_token(const std::string& host, MonoTime now) {
  if (next_token(host, now) > now) {
    return false;
  }
  reserve_token(host, now);
  return true;
}

void RateLimiter::return_token(const std::string& host) {
  if (const auto bucket = full_at_.find(host); bucket != full_at_.end()) {
    bucket->second = after_us(bucket->second, -interval_us_);
  }
}

}  // namespace quorate::net
