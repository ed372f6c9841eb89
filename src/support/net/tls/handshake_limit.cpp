#include "support/net/tls/handshake_limit.hpp"

#include <algorithm>

#include "support/net/clock.hpp"

namespace quorate::net::tls {

Result<bool> HandshakeLimit::run(const std::string& host, MonoTime now, Ticket& ticket,
                                 const std::function<Result<bool>()>& step) {
  ticket.is_waiting = !admits(host, now);
  if (ticket.is_waiting) {
    return false;
  }
  const std::int64_t before_us = thread_cpu_us();
  Result<bool> outcome = step();
  const std::int64_t spent_us = std::max<std::int64_t>(thread_cpu_us() - before_us, 1);
  ticket.spent_us += spent_us;
  charge(host, now, spent_us);
  return outcome;
}

void HandshakeLimit::refund(const std::string& host, const Ticket& ticket) {
  const std::lock_guard lock(mutex_);
  const auto found = sources_.find(host);
  if (found == sources_.end() || ticket.spent_us == 0) {
    return;
  }
  Source& source = found->second;
  source.paid_until = after_us(source.paid_until, -price_us(ticket.spent_us));
  if (!source.is_proven) {
    strangers_paid_until_ = after_us(strangers_paid_until_, -price_us(ticket.spent_us) / 2);
  }
  source.is_proven = true;
}

// The horizon advances only every `turn_ms`, so that a new connection cannot use up the budget ahead of a waiting one.
bool HandshakeLimit::admits(const std::string& host, MonoTime now) const {
  const std::lock_guard lock(mutex_);
  const MonoTime horizon = after_ms(next_turn(now), burst_ms - turn_ms);
  const auto found = sources_.find(host);
  const Source source = found == sources_.end() ? Source{} : found->second;
  return source.paid_until < horizon && (source.is_proven || strangers_paid_until_ < horizon);
}

void HandshakeLimit::charge(const std::string& host, MonoTime now, std::int64_t spent_us) {
  const std::lock_guard lock(mutex_);
  if (sources_.size() >= addresses_max && !sources_.contains(host)) {
    // Unknown addresses can be forgotten, because their shared budget still limits them.
    if (std::erase_if(sources_, [](const auto& each) { return !each.second.is_proven; }) == 0) {
      sources_.clear();
    }
  }
  Source& source = sources_[host];
  source.paid_until = after_us(std::max(source.paid_until, now), price_us(spent_us));
  if (!source.is_proven) {
    strangers_paid_until_ = after_us(std::max(strangers_paid_until_, now), price_us(spent_us) / 2);
  }
}

MonoTime HandshakeLimit::next_turn(MonoTime now) {
  constexpr std::int64_t turn_us = turn_ms * 1000;
  return after_us(now, turn_us - raw(now) % turn_us);
}

}  // namespace quorate::net::tls
