#pragma once

// Server-side code shared by the console and the playground. It serves their static files, and checks requests so that
// another site's page cannot use a port on the user's machine.

#include <span>
#include <string>
#include <string_view>

#include "support/net/http/message.hpp"

namespace quorate::web {

// Serves the embedded file `name` with a strict Content-Security-Policy, compressed if the client accepts gzip. Returns
// 404 if there is no such file.
[[nodiscard]] net::http::Response asset_response(const net::http::Request& request, std::string_view name);

// Whether the Host header is an IP address, `localhost` or one of `names`, with any port. This blocks DNS rebinding,
// where the header has the attacker's host name.
[[nodiscard]] bool has_known_host(const net::http::Request& request, std::span<const std::string> names);

// Whether the request has a header that only browsers send. That holds for every request of another site's page,
// because only a page of the same origin can replace the User-Agent. So it tells where a login may have been added
// without the user's consent.
[[nodiscard]] bool is_from_browser(const net::http::Request& request);

// Whether a page of the same origin, as after DNS rebinding, could have sent the request. Such a page can look like a
// program that sends Accept-Language, so this holds for some programs too.
[[nodiscard]] bool may_be_from_browser(const net::http::Request& request);

// Whether the request has the headers that a web page can neither remove nor change, even if it sets its own
// User-Agent. Unlike is_from_browser(), this holds for every page of the same origin. Unlike may_be_from_browser(), it
// does not hold for Deno's HTTP client.
[[nodiscard]] bool looks_like_page(const net::http::Request& request);

// Returns the values of WWW-Authenticate for a response with status 401. A browser is not offered Basic, because it
// would open its password dialog.
[[nodiscard]] std::span<const std::string_view> login_challenges(const net::http::Request& request);

// The CSRF check for requests that change state. The content type must be JSON, which another origin cannot send
// without a CORS preflight. If there is an Origin header, it must match the Host header.
[[nodiscard]] bool is_same_origin_json(const net::http::Request& request);

}  // namespace quorate::web
