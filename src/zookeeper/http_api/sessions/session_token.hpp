#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "zookeeper/http_api/routes/caller.hpp"
#include "zookeeper/http_api/routes/refusal.hpp"

namespace quorate::http_api {

// All that a server needs to resume a session of the HTTP API, so that any server can serve it (W-201).
struct SessionToken {
  std::int64_t id = 0;  // 0 stands for a session that has yet to be opened.
  std::int32_t timeout_ms = 0;
  std::string password = {};

  friend bool operator==(const SessionToken&, const SessionToken&) = default;
};

// The text ends in a checksum that also covers the caller's login. That catches mix-ups, but the password is the only
// secret.
[[nodiscard]] std::string encode_session_token(const SessionToken& token, const Caller& caller);
[[nodiscard]] std::expected<SessionToken, HttpRefusal> decode_session_token(std::string_view text,
                                                                            const Caller& caller);

// Reads a token whatever login it is for. Returns nullopt if the text is no token.
[[nodiscard]] std::optional<SessionToken> parse_session_token(std::string_view text);

}  // namespace quorate::http_api
