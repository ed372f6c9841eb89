#include "zookeeper/replica/front/caps/cap_budgets.hpp"

#include <algorithm>

#include "zookeeper/replica/front/caps/cap.hpp"

namespace quorate::replica {
namespace {

constexpr std::int64_t bucket_ns = 1'000'000'000;
constexpr std::int64_t bucket_debt_ns_max = 3600 * bucket_ns;
constexpr std::uint64_t portions_a_second = 200;
constexpr std::int64_t bucket_sweep_ms = 60'000;

// Returns the time needed to refill `tokens`. It is rounded down, so that a full bucket always holds one second's
// worth. The bounds keep all products below 2^63.
std::int64_t refill_ns(const CapMeter& meter, std::int64_t tokens) {
  const std::uint64_t bounded = std::min(static_cast<std::uint64_t>(tokens), 2 * cap_rate_max);
  return static_cast<std::int64_t>(std::min<std::uint64_t>(bounded * bucket_ns / meter.rate, bucket_debt_ns_max));
}

}  // namespace

std::int64_t& CapBudgets::full_at_ns(const CapMeter& meter, MonoTime now) {
  const std::int64_t now_ns = raw(now) * 1000;
  if (now >= next_sweep_) {  // Drop full buckets, which also frees those of removed caps.
    next_sweep_ = after_ms(now, bucket_sweep_ms);
    std::erase_if(full_at_ns_, [now_ns](const auto& bucket) { return bucket.second <= now_ns; });
  }
  std::int64_t& full_at = full_at_ns_.try_emplace(meter.key, now_ns).first->second;
  full_at = std::clamp(full_at, now_ns, now_ns + bucket_debt_ns_max);
  return full_at;
}

CapGrant CapBudgets::take(const CapMeter& meter, std::int64_t wanted, MonoTime now) {
  std::int64_t& full_at = full_at_ns(meter, now);
  const std::int64_t filled_ns = std::max<std::int64_t>(0, raw(now) * 1000 + bucket_ns - full_at);
  const std::int64_t available = filled_ns * static_cast<std::int64_t>(meter.rate) / bucket_ns;
  const auto portion = static_cast<std::int64_t>(std::max<std::uint64_t>(1, meter.rate / portions_a_second));
  const std::int64_t tokens = available >= wanted ? wanted : std::max(available, portion);
  full_at += refill_ns(meter, tokens);
  return {.tokens = tokens, .due = tokens <= available ? now : MonoTime{(full_at - bucket_ns + 999) / 1000}};
}

void CapBudgets::settle(const CapMeter& meter, std::int64_t tokens, MonoTime now) {
  full_at_ns(meter, now) += tokens < 0 ? refill_ns(meter, -tokens) : -refill_ns(meter, tokens);
}

}  // namespace quorate::replica
