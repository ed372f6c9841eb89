#pragma once

// Server-side code shared by the console and the playground. It serves their static files, and checks requests so that
// another site's page cannot use a port on the user's machine.

#include <span>
#include <string>
#include <string_view>

#include "net/http/message.hpp"

namespace quorate::web {

// Serves the embedded file `name` with a strict Content-Security-Policy, compressed if the client accepts gzip. Returns
// 404 if there is no such file.
[[nodiscard]] net::http::Response asset_response(const net::http::Request& request, std::string_view name);

// Whether the Host header is an IP address, `localhost` or one of `names`, with any port. This blocks DNS rebinding,
// where the header has the attacker's host name.
[[nodiscard]] bool has_known_host(const net::http::Request& request, std::span<const std::string> names);

// Whether a browser has sent the request, and not a tool such as curl or a scraper. A page can change some of a
// browser's headers, but cannot remove them all.
[[nodiscard]] bool is_from_browser(const net::http::Request& request);

// The CSRF check for requests that change state. The content type must be JSON, which another origin cannot send
// without a CORS preflight. If there is an Origin header, it must match the Host header.
[[nodiscard]] bool is_same_origin_json(const net::http::Request& request);

}  // namespace quorate::web
