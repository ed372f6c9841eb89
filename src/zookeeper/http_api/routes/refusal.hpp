#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "support/net/http/message.hpp"

namespace quorate::http_api {

// The callers that may use a route of the admin port. Every route declares its level.
enum class Access : std::uint8_t {
  anyone,      // No login is needed. The route must show no znode path or data.
  clients,     // Callers that the client port would serve. The route must show no znode path or data.
  znodes,      // The route shows or changes znodes. Only a local caller may do without a login (W-701).
  super_user,  // An admin command that changes the server or copies its data.
};

// Why the admin port does not serve a request. The API and the commands each put it into their own JSON.
struct HttpRefusal {
  int status = 0;
  std::string_view code;  // A machine-readable code, such as "LoginRequired".
  std::string message;
};

// Status 503 means that the request has had no effect, so that clients and proxies may repeat it (W-104).
using net::http::unknown_outcome_status;

inline const HttpRefusal no_loop{503, "Unavailable", "This server is starting, stopping or stalled."};
inline const HttpRefusal incomplete_tree{
    503, "Unavailable", "This server's data is incomplete until it has caught up. Ask another server."};

}  // namespace quorate::http_api
