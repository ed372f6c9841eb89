#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "programs/server/admin_port/http/login_rules.hpp"
#include "programs/server/admin_port/http/login_table.hpp"
#include "programs/server/clients/password_limiter.hpp"
#include "programs/server/config/config.hpp"
#include "support/net/http/message.hpp"
#include "zookeeper/http_api/routes/caller.hpp"
#include "zookeeper/http_api/routes/refusal.hpp"
#include "zookeeper/http_api/sessions/known_logins.hpp"

namespace quorate::server {

// Splits the Authorization header into its scheme, in lower case, and its credentials. Both are empty without a header.
[[nodiscard]] std::pair<std::string, std::string_view> authorization_of(const net::http::Request& request);

// Returns the "user:password" of HTTP Basic, if any. It is ignored in requests from browsers, because a browser that
// has logged in to a proxy in front of this port resends the credentials automatically, even for another site's page.
[[nodiscard]] std::optional<std::string> basic_secret_of(const net::http::Request& request);

// This sentence is added to a refusal if the Basic login was ignored because the request came from a browser.
inline constexpr std::string_view basic_ignored_in_browser =
    "The Basic login was ignored, because the request has headers as from a browser. Send the header Authorization: "
    "digest USER:PASSWORD instead.";

// A digest login is normally refused unless an ACL or a grant names it. These are the two exceptions.
struct DigestCheck {
  // If no ACL or grant names the user either, the caller is treated as anonymous instead of being refused.
  bool ignores_unknown_user = false;
  // The login is accepted if it has already been used with the session of this token.
  std::string_view session_token = {};
};

// Authenticates requests to the admin port. Password attempts from an address with too many failures are delayed.
// Certificates and tokens are never delayed. HTTP thread only.
class Authenticator {
 public:
  using Outcome = std::expected<Caller, HttpRefusal>;
  // Called on the HTTP thread, at once or later.
  using Receiver = std::function<void(const Outcome&)>;

  static constexpr std::int64_t failures_budget = 10;  // Failures that one address may have before it is delayed.
  // The longest delay. It is short enough that one address's delayed attempts cannot occupy all of the port's
  // connections.
  static constexpr std::int64_t wait_ms_max = 10'000;
  static constexpr std::size_t waiting_bytes_max = 64U << 20;  // The total size of all delayed requests.

  Authenticator(const Config& config, http_api::Host& host, const LoginRules& rules)
      : config_(config), host_(host), rules_(rules) {}

  // Identifies the caller by the Authorization header. Without one, the caller is anonymous. `session_token` is the
  // request's parameter `session`, or empty.
  void identify(const net::http::Request& request, const Receiver& then, std::string_view session_token = {});
  // Like identify(), for a request that names a session. If the password has already been used with that session, the
  // request does not wait for the failed logins of its address.
  void identify_in_session(const net::http::Request& request, std::string_view token, const Receiver& then);
  // Identifies the caller by `secret`, which is "user:password", or by the request's certificate.
  void verify(const net::http::Request& request, std::string_view scheme, std::string_view secret, const Receiver& then,
              const DigestCheck& check = {});
  [[nodiscard]] LoginTable& logins() { return logins_; }

  // Code that checks a password itself must use the next two functions, so that its guesses are throttled too.

  // Call it before the check. If it returns false, too many attempts are waiting, and the request must be refused.
  [[nodiscard]] bool has_room(const net::http::Request& request);
  // Call it after the check. It counts a failure, and runs `then` once the delay for the request's address is over.
  // Reveal the result of the check only in `then`.
  void in_turn(const net::http::Request& request, bool is_failure, std::function<void()> then);

 private:
  void verify_basic(const net::http::Request& request, const std::string& secret, std::string_view session_token,
                    const Receiver& then);
  void verify_by_acls(const Caller& caller, std::size_t bytes, const DigestCheck& check, const Receiver& then);
  [[nodiscard]] bool has_room(const std::string& address, std::size_t bytes);
  void wait_until(MonoTime turn, std::size_t bytes, std::function<void()> then);

  const Config& config_;
  http_api::Host& host_;
  const LoginRules& rules_;
  http_api::KnownLogins known_{host_};
  LoginTable logins_;
  PasswordLimiter passwords_{failures_budget};
  std::size_t waiting_bytes_ = 0;
};

}  // namespace quorate::server
