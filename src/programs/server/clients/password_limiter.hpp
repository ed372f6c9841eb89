#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

#include "replicated_log/host/common/line_limit.hpp"
#include "support/base/ids.hpp"
#include "support/net/rate_limiter.hpp"

namespace quorate::server {

// Limits how fast an address can guess passwords, without locking out the other clients behind it. Each address has a
// budget of failures. Once that is spent, every attempt of the address waits for its turn. A correct password waits as
// long as a wrong one would, so that a guesser learns nothing by hanging up early, but only a failure makes later
// attempts wait longer. Any thread may call it.
class PasswordLimiter {
 public:
  static constexpr std::int64_t interval_ms = 200;  // The time between two failures once the budget is spent.
  // The limiter remembers at least this many recent digest users and identities, and at most twice as many.
  static constexpr std::size_t remembered_max = 1U << 16;

  explicit PasswordLimiter(std::int64_t budget) : failures_(interval_ms * 1000, budget) {}

  // Returns false if an attempt would wait longer than `wait_ms_max`. Refuse it then without checking its password.
  [[nodiscard]] bool has_room(const std::string& address, MonoTime now, std::int64_t wait_ms_max);
  // Whether the address has spent its budget, so that its attempts wait or are refused.
  [[nodiscard]] bool is_delayed(const std::string& address, MonoTime now);
  // Records an attempt that has_room() allowed, and returns when it may be answered. That is `now` while budget is
  // left.
  [[nodiscard]] MonoTime turn(const std::string& address, bool is_failure, MonoTime now);
  // Like turn(), for a digest identity ("user:hash"), which is neither right nor wrong until an ACL is checked. The
  // attempt counts as a failure if it is a new password for a user that this address has recently tried.
  [[nodiscard]] MonoTime digest_turn(const std::string& address, std::string_view id, MonoTime now);
  // Returns the answer time that `session` got for its first login as `id`, or `at` if this is the first. A client that
  // reconnects and repeats its login thus keeps its place, but learns the result no sooner than by waiting.
  [[nodiscard]] MonoTime keep_turn(SessionId session, std::string_view id, MonoTime at, MonoTime now);

 private:
  static constexpr std::size_t kept_turns_max = 1U << 16;
  static constexpr std::int64_t kept_turn_ms = 60'000;  // How long an answer time is remembered after it has passed.

  MonoTime turn_under_lock(const std::string& address, bool is_failure, MonoTime now);
  [[nodiscard]] bool remembers(std::uint64_t key) const { return recent_.contains(key) || older_.contains(key); }
  void remember(std::uint64_t key);

  std::mutex mutex_;
  net::RateLimiter failures_;
  // Hashes of an address with a user, and of an address with an identity.
  std::set<std::uint64_t> recent_;
  std::set<std::uint64_t> older_;
  std::map<std::uint64_t, MonoTime> kept_turns_;  // By the hash of a session and an identity.
  MonoTime next_sweep_{};
  host::LineLimit wait_lines_;
  host::LineLimit refusal_lines_;
};

}  // namespace quorate::server
