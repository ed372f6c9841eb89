#include "server/peers/handshake_limit.hpp"

#include <algorithm>

namespace quorate::server {

namespace {

constexpr std::int64_t address_cost_us = 1'000'000 / HandshakeLimit::per_second_of_address;
constexpr std::int64_t stranger_cost_us = 1'000'000 / HandshakeLimit::per_second_of_strangers;

}  // namespace

bool HandshakeLimit::admit(const std::string& host, MonoTime now) {
  if (sources_.size() >= addresses_max && !sources_.contains(host)) {
    // Strangers stay limited by their shared budget.
    if (std::erase_if(sources_, [](const auto& each) { return !each.second.is_proven; }) == 0) {
      sources_.clear();
    }
  }
  Source& source = sources_[host];
  const MonoTime horizon = after_ms(now, burst_seconds * 1000);
  if (source.paid_until >= horizon || (!source.is_proven && strangers_paid_until_ >= horizon)) {
    return false;
  }
  source.paid_until = after_us(std::max(source.paid_until, now), address_cost_us);
  if (!source.is_proven) {
    strangers_paid_until_ = after_us(std::max(strangers_paid_until_, now), stranger_cost_us);
  }
  return true;
}

void HandshakeLimit::refund(const std::string& host) {
  if (const auto found = sources_.find(host); found != sources_.end()) {
    found->second.is_proven = true;
    found->second.paid_until = after_us(found->second.paid_until, -address_cost_us);
  }
}

}  // namespace quorate::server
