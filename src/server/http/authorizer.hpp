#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "net/http/message.hpp"
#include "net/http/rate_limiter.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

// Decides whether an HTTP request comes from the super user, and slows down addresses that guess passwords. Unlike in
// ZooKeeper, the ACL of the root grants nothing here, because it is usually open. HTTP thread only.
class Authorizer {
 public:
  static constexpr std::int64_t failures_max = 10;  // From one address; one is forgotten each second.

  struct Decision {
    int status = 200;        // Otherwise 401, 403 or 429.
    std::string_view error;  // In ZooKeeper's words.
    std::string user = {};   // Of an accepted request.
  };

  explicit Authorizer(const Config& config) : config_(config) {}

  // Reads the header "Authorization: digest user:password" or "Authorization: x509".
  Decision check(const net::http::Request& request, MonoTime now);

  // For other kinds of login, which share the limit.
  [[nodiscard]] bool admits_attempt(const std::string& host, MonoTime now) { return failures_.has_token(host, now); }
  void note_failure(const std::string& host, MonoTime now) { failures_.take_token(host, now); }

 private:
  [[nodiscard]] Decision identify(std::string_view header, const net::http::Request& request) const;

  const Config& config_;
  net::http::RateLimiter failures_{1'000'000, failures_max};
};

}  // namespace quorate::server
