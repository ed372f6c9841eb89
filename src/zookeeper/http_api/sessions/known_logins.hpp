#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {

// Asks the main loop which logins the cluster knows. The answer arrives on the HTTP thread, unless the main loop ends
// first. In both questions, `token` is the session token of the request, or empty.
class KnownLogins {
 public:
  using Login = replica::VerifiedIdentity;
  enum class Match : std::uint8_t { unknown_user, other_password, named };
  using DigestMatch = std::expected<Match, HttpRefusal>;
  static constexpr int failures_max = 10;  // For one session at one server.

  explicit KnownLogins(Host& host) : gate_(host) {}

  // Finds out whether an ACL or an access rule names the digest identity `id`, which is "user:hash". A login that
  // has been used with a live session is treated as if an ACL named it (W-206).
  void match_digest(const std::string& id, std::string_view token, const std::function<void(DigestMatch)>& done);
  // Picks the login that has already been used with the session, so that it need not wait behind the failed logins of
  // its address (W-205). `claimed` has the logins that the request's password would be, and may be empty. This gives a
  // guesser nothing: the token is a secret, and it stops helping after a few wrong passwords.
  void recognize(std::string_view token, std::vector<Login> claimed,
                 const std::function<void(std::optional<Login>)>& done);

 private:
  [[nodiscard]] std::optional<Login> find(const replica::Replica& replica, SessionId session,
                                          const std::vector<Login>& claimed);

  ReadGate gate_;
  // Only the main loop uses it. Its keys are live sessions, and a few that have just ended.
  std::map<SessionId, int> failures_;
};

}  // namespace quorate::http_api
