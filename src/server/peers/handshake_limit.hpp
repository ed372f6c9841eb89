#pragma once

// Limits the rate of TLS and SASL handshakes on the peer port, which cost the main loop up to a few milliseconds each.
// Every address has a budget, and addresses that have never completed a handshake share a second one, so that many
// strangers together can neither occupy the loop nor use up a member's budget. Completed handshakes are free. Pure.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "base/ids.hpp"

namespace quorate::server {

class HandshakeLimit {
 public:
  static constexpr std::int64_t per_second_of_address = 20;
  static constexpr std::int64_t per_second_of_strangers = 50;
  static constexpr std::int64_t burst_seconds = 4;  // The budget of this long may be spent at once.
  static constexpr std::size_t addresses_max = 1024;

  // Whether a handshake from `host` may begin; if so, it is charged.
  [[nodiscard]] bool admit(const std::string& host, MonoTime now);
  // The handshake has succeeded.
  void refund(const std::string& host);

 private:
  struct Source {
    MonoTime paid_until{};  // Each handshake moves it forward, and it may be a burst ahead of the clock.
    bool is_proven = false;
  };
  std::map<std::string, Source> sources_;
  MonoTime strangers_paid_until_{};
};

}  // namespace quorate::server
