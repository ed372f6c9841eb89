#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "api/host.hpp"

namespace quorate::api {

// Recognizes a login that has already been used with a request's session, so that it need not wait behind the failed
// logins of its address (W-205). This gives a guesser nothing: the token is a secret, and it stops helping after a few
// wrong passwords.
class TokenLogins {
 public:
  using Login = replica::VerifiedIdentity;
  static constexpr int failures_max = 10;  // For one session at one server.

  explicit TokenLogins(Host& host) : host_(host) {}

  // `claimed` has the logins that the request's password would be, and may be empty. `done` gets the one that the
  // session of `token` knows, on the HTTP thread, unless the main loop ends first.
  void recognize(std::string_view token, std::vector<Login> claimed,
                 const std::function<void(std::optional<Login>)>& done);

 private:
  [[nodiscard]] std::optional<Login> find(const replica::Replica& replica, SessionId session,
                                          const std::vector<Login>& claimed);

  Host& host_;
  std::map<SessionId, int>
      failures_;  // Main loop only. It has only live sessions, apart from the latest that have ended.
};

}  // namespace quorate::api
