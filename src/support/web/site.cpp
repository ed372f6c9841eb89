#include "support/web/site.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <optional>

#include "support/base/text.hpp"
#include "support/web/assets.hpp"

namespace quorate::web {
namespace {

constexpr std::string_view policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

bool is_address(int family, std::string_view text) {
  in6_addr parsed{};
  return ::inet_pton(family, std::string(text).c_str(), &parsed) == 1;
}

}  // namespace

net::http::Response asset_response(const net::http::Request& request, std::string_view name) {
  const std::span<const Asset> all = assets();
  const auto asset = std::ranges::find(all, name, &Asset::name);
  if (asset == all.end()) {
    return net::http::text_response(
        404, all.empty() ? "This binary was built without the web pages (QUORATE_CONSOLE=OFF).\n" : "Not found.\n");
  }
  const bool takes_gzip = request.header("accept-encoding").value_or("").contains("gzip");
  net::http::Response response{.content_type = std::string(asset->content_type),
                               .headers = {{"Content-Security-Policy", std::string(policy)},
                                           {"Referrer-Policy", "no-referrer"},
                                           {"Vary", "Accept-Encoding"}},
                               .body = std::string(takes_gzip ? asset->gzip : asset->bytes)};
  if (takes_gzip) {
    response.headers.push_back({"Content-Encoding", "gzip"});
  }
  return response;
}

bool has_known_host(const net::http::Request& request, std::span<const std::string> names) {
  const std::string_view authority = request.header("host").value_or("");
  if (authority.starts_with('[')) {
    const std::size_t end = authority.find(']');
    return end != std::string_view::npos && is_address(AF_INET6, authority.substr(1, end - 1));
  }
  const std::string_view host = authority.substr(0, authority.find(':'));
  const auto is_host = [host](std::string_view name) { return lower(host) == lower(name); };
  return !host.empty() && (is_address(AF_INET, host) || is_host("localhost") || std::ranges::any_of(names, is_host));
}

bool is_from_browser(const net::http::Request& request) {
  const std::string_view agent = request.header("user-agent").value_or("");
  return request.header("origin") || request.header("referer") || request.header("sec-fetch-site") ||
         request.header("upgrade-insecure-requests") ||
         (agent.starts_with("Mozilla/") && !agent.contains("PowerShell/"));
}

// Over plain HTTP, a GET of a page with its own User-Agent has none of the headers above. But the page cannot remove
// Accept-Language, or add Sec-Fetch-Mode as Node.js does. A POST of a browser always has an Origin.
bool may_be_from_browser(const net::http::Request& request) {
  return is_from_browser(request) ||
         (request.header("accept-language") && !request.header("sec-fetch-mode") && request.method != "POST");
}

// A page cannot set Accept-Encoding. Browsers always offer deflate in it, except in a request for a range.
bool looks_like_page(const net::http::Request& request) {
  const bool has_browser_encoding =
      request.header("accept-encoding").value_or("").contains("deflate") || request.header("range");
  return is_from_browser(request) || (may_be_from_browser(request) && has_browser_encoding);
}

// Basic comes first, because Java's HttpClient and older versions of Python look only at the first challenge.
std::span<const std::string_view> login_challenges(const net::http::Request& request) {
  static constexpr std::array<std::string_view, 2> challenges{R"(Basic realm="Quorate", charset="UTF-8")",
                                                              R"(Bearer realm="Quorate")"};
  return std::span(challenges).subspan(is_from_browser(request) ? 1 : 0);
}

bool is_same_origin_json(const net::http::Request& request) {
  const std::string_view type = request.header("content-type").value_or("");
  if (lower(type.substr(0, type.find_first_of("; "))) != "application/json") {
    return false;
  }
  const std::optional<std::string_view> origin = request.header("origin");
  if (!origin) {
    return true;
  }
  // Ignore the scheme, because it differs behind a proxy that terminates TLS.
  const std::size_t scheme = origin->find("://");
  return scheme != std::string_view::npos &&
         lower(origin->substr(scheme + 3)) == lower(request.header("host").value_or(""));
}

}  // namespace quorate::web
