#include "net/http/rate_limiter.hpp"

#include <algorithm>

namespace quorate::net::http {

MonoTime& RateLimiter::full_at(const std::string& host, MonoTime now) {
  if (full_at_.size() >= hosts_max && now >= next_sweep_) {
    next_sweep_ = after_ms(now, 1000);
    std::erase_if(full_at_, [now](const auto& bucket) { return bucket.second <= now; });
  }
  return full_at_.size() < hosts_max || full_at_.contains(host) ? full_at_[host] : shared_full_at_;
}

bool RateLimiter::has_token(const std::string& host, MonoTime now) {
  return elapsed_us(now, full_at(host, now)) <= (burst_ - 1) * interval_us_;
}

bool RateLimiter::take_token(const std::string& host, MonoTime now) {
  if (!has_token(host, now)) {
    return false;
  }
  MonoTime& full = full_at(host, now);
  full = MonoTime{raw(std::max(full, now)) + interval_us_};
  return true;
}

}  // namespace quorate::net::http
