#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "api/routes/refusal.hpp"
#include "net/http/service.hpp"
#include "server/admin/http/loop_link.hpp"

namespace quorate::server {

// Asks the main loop whether an ACL or an access rule names a digest identity. A login also counts as named for as long
// as a session that it has used lives (W-206). HTTP thread only.
class DigestLookups {
 public:
  enum class Match : std::uint8_t { unknown_user, other_password, named };
  using Outcome = std::expected<Match, HttpRefusal>;
  // It is never called if the main loop ends first.
  using Receiver = std::function<void(const Outcome&)>;

  DigestLookups(net::http::Service& service, LoopLink& loop) : service_(service), loop_(loop) {}

  // `id` is "user:hash". `session_token` is that of the request, or empty.
  void find(const std::string& id, std::string_view session_token, const Receiver& then);

 private:
  net::http::Service& service_;
  LoopLink& loop_;
};

}  // namespace quorate::server
