#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::net::tls {

// Limits the share of a thread's CPU time that is spent on failed handshakes. Every address has a budget. Addresses
// that have never completed a handshake also share a second budget of twice that size, so that many unknown addresses
// together cannot delay a known one. Completed handshakes are refunded.
//
// A handshake over the budget is delayed but never refused, because good and bad clients behind one address look alike
// until they show their certificates. Several threads may share one limit.
class HandshakeLimit {
 public:
  static constexpr std::int64_t burst_ms = 4000;  // A burst may spend the budget of this much time at once.
  static constexpr std::int64_t turn_ms = 10;     // Budgets are refilled in steps of this length.
  static constexpr std::size_t addresses_max = 1024;

  // What the limit knows of one connection.
  struct Ticket {
    std::int64_t spent_us = 0;
    bool is_waiting = false;  // The last step was deferred. Retry at next_turn(), starting with the oldest connection.
  };

  // Each address may use `percent_of_address` percent of the thread's time. It must be between 1 and 50.
  explicit HandshakeLimit(std::int64_t percent_of_address) : percent_of_address_(percent_of_address) {}

  // Runs one step of a handshake from `host` and charges its processor time, or returns false if it has to wait.
  Result<bool> run(const std::string& host, MonoTime now, Ticket& ticket, const std::function<Result<bool>()>& step);
  // Call this when a handshake has succeeded. It returns the time spent to the budget, and marks the address as known.
  void refund(const std::string& host, const Ticket& ticket);

  [[nodiscard]] bool admits(const std::string& host, MonoTime now) const;
  void charge(const std::string& host, MonoTime now, std::int64_t spent_us);
  [[nodiscard]] static MonoTime next_turn(MonoTime now);

 private:
  struct Source {
    // The time until which the budget is used up. Each step advances it, and it may be `burst_ms` ahead of the clock.
    MonoTime paid_until{};
    bool is_proven = false;
  };

  // Returns how long an address takes to earn `spent_us` of budget.
  [[nodiscard]] std::int64_t price_us(std::int64_t spent_us) const { return spent_us * 100 / percent_of_address_; }

  std::int64_t percent_of_address_;
  mutable std::mutex mutex_;  // Guards the next two members. It is not held during a handshake step.
  std::map<std::string, Source> sources_;
  MonoTime strangers_paid_until_{};
};

}  // namespace quorate::net::tls
