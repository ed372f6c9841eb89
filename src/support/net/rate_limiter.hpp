#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

#include "support/base/ids.hpp"

namespace quorate::net {

// A token bucket for each client address. At most `hosts_max` partly used buckets are tracked, and any further
// addresses share a single bucket.
class RateLimiter {
 public:
  static constexpr std::size_t hosts_max = 4096;

  // A bucket holds `burst` tokens and gains one every `interval_us`.
  RateLimiter(std::int64_t interval_us, std::int64_t burst) : interval_us_(interval_us), burst_(burst) {}

  // Returns when the host's next token is available, which is `now` if its bucket is not empty.
  [[nodiscard]] MonoTime next_token(const std::string& host, MonoTime now) const;
  // Takes the next token, even if it only becomes available in the future.
  void reserve_token(const std::string& host, MonoTime now);
  // Takes a token, or returns false if the bucket is empty.
  bool take_token(const std::string& host, MonoTime now);
  // Puts a token back, unless the host uses the shared bucket.
  void return_token(const std::string& host);

 private:
  std::int64_t interval_us_;
  std::int64_t burst_;
  std::unordered_map<std::string, MonoTime> full_at_;  // When each bucket will be full again.
  MonoTime shared_full_at_{};
  MonoTime next_sweep_{};
};

}  // namespace quorate::net
