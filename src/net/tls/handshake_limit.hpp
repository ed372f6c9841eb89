#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "base/ids.hpp"
#include "base/result.hpp"

namespace quorate::net::tls {

// Bounds the share of a thread's processor time that goes to handshakes which do not succeed. Every address has a
// budget, and addresses that have never completed a handshake share a second one of twice the size, so that many
// strangers together cannot delay a known address. Completed handshakes are free.
//
// A handshake beyond the budget waits and is never refused, because nothing tells a good client from a bad one behind
// the same address until it has shown its certificate. Several threads may share one limit.
class HandshakeLimit {
 public:
  static constexpr std::int64_t burst_ms = 4000;  // The budget of this long may be spent at once.
  static constexpr std::int64_t turn_ms = 10;     // Budgets are refilled in steps of this length.
  static constexpr std::size_t addresses_max = 1024;

  // What the limit knows of one connection.
  struct Ticket {
    std::int64_t spent_us = 0;
    bool is_waiting = false;  // The last step was put off; try again at next_turn(), the oldest connection first.
  };

  // `percent_of_address` of the thread's time is the budget of one address; it is between 1 and 50.
  explicit HandshakeLimit(std::int64_t percent_of_address) : percent_of_address_(percent_of_address) {}

  // Runs one step of a handshake from `host` and charges its processor time, or returns false if it has to wait.
  Result<bool> run(const std::string& host, MonoTime now, Ticket& ticket, const std::function<Result<bool>()>& step);
  // The handshake has succeeded.
  void refund(const std::string& host, const Ticket& ticket);

  [[nodiscard]] bool admits(const std::string& host, MonoTime now) const;
  void charge(const std::string& host, MonoTime now, std::int64_t spent_us);
  [[nodiscard]] static MonoTime next_turn(MonoTime now);

 private:
  struct Source {
    MonoTime paid_until{};  // Each step moves it forward, and it may be a burst ahead of the clock.
    bool is_proven = false;
  };

  // The time in which an address earns `spent_us`.
  [[nodiscard]] std::int64_t price_us(std::int64_t spent_us) const { return spent_us * 100 / percent_of_address_; }

  std::int64_t percent_of_address_;
  mutable std::mutex mutex_;  // Of the following two. It is not held during a step.
  std::map<std::string, Source> sources_;
  MonoTime strangers_paid_until_{};
};

}  // namespace quorate::net::tls
