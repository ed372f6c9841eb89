#include "support/net/http/router.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "support/base/text.hpp"

namespace quorate::net::http {

namespace {

// Returns how specific the match is, or 0 if the pattern does not match.
std::size_t match_rank(std::string_view pattern, std::string_view path) {
  if (!pattern.ends_with('*')) {
    return pattern == path ? SIZE_MAX : 0;
  }
  return path.starts_with(pattern.substr(0, pattern.size() - 1)) ? pattern.size() : 0;
}

}  // namespace

void Router::add(std::string method, std::string path, Handler handler) {
  routes_.push_back(Route{.method = std::move(method), .path = std::move(path), .handler = std::move(handler)});
}

void Router::route(const Request& request, const Responder& responder) const {
  std::size_t best = 0;
  for (const Route& each : routes_) {
    best = std::max(best, match_rank(each.path, request.path));
  }
  if (best == 0) {
    responder.send(text_response(404, "Not found.\n"));
    return;
  }
  std::string allowed;
  for (const Route& each : routes_) {
    if (match_rank(each.path, request.path) != best) {
      continue;
    }
    if (each.method == request.method || each.method == "*" || (each.method == "GET" && request.method == "HEAD")) {
      each.handler(request, responder);
      return;
    }
    append_item(allowed, each.method == "GET" ? "GET, HEAD" : each.method);
  }
  Response refusal = text_response(405, "Use " + allowed + ".\n");
  refusal.headers.push_back({.name = "Allow", .value = allowed});
  responder.send(std::move(refusal));
}

}  // namespace quorate::net::http
