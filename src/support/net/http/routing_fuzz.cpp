// Checks that any input, however it is split, is either refused or parsed into requests that are answered exactly once.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "support/base/ensure.hpp"
#include "support/net/http/request_parser.hpp"
#include "support/net/http/router.hpp"

namespace {

using quorate::ensure;
using namespace quorate::net::http;

constexpr Limits small_limits{.header_bytes_max = 512, .body_bytes_max = 256};

// Imitates a careless handler by copying the client's text into a header.
void echo(const Request& request, const Responder& responder) {
  responder.send(
      {.headers = {{.name = "Location", .value = request.path + std::string(request.parameter("x").value_or(""))}}});
}

void route(const Request& request) {
  ensure(request.path.starts_with('/') && !request.path.contains('\0'), "a path is absolute and has no NUL");
  ensure(request.body.size() <= small_limits.body_bytes_max, "a body is within its limit");
  Router router;
  router.add("GET", "/metrics", echo);
  router.add("GET", "/commands/*", echo);
  router.add("POST", "/commands/*", echo);
  router.add("POST", "/api/v1/*", echo);
  int answers = 0;
  router.route(request, Responder([&answers](const Response& response) {
                 ++answers;
                 const std::string head = format_head(response, "", true, quorate::WallTime{});
                 ensure(static_cast<std::size_t>(std::ranges::count(head, '\n')) == 6 + response.headers.size(),
                        "input cannot add a header");
                 ensure(response.status != 503, "the router answers by itself");
               }));
  ensure(answers == 1, "a request has one answer");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) {
    return 0;
  }
  const std::size_t piece = data[0] == 0 ? size : data[0];
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  std::string input;
  std::optional<RequestParser> parser(std::in_place, small_limits);
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    input += bytes.substr(at, piece);
    RequestParser::Progress progress = parser->parse(input);
    for (; progress == RequestParser::Progress::complete; progress = parser->parse(input)) {
      route(parser->request());
      parser.emplace(small_limits);
    }
    if (progress == RequestParser::Progress::refused) {
      return 0;
    }
    ensure(input.size() <= small_limits.header_bytes_max, "unparsed input is bounded");
  }
  return 0;
}
