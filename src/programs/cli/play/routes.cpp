#include "programs/cli/play/routes.hpp"

#include <string>
#include <utility>

#include "programs/cli/play/calls.hpp"
#include "programs/cli/play/isolation.hpp"
#include "support/net/http/router.hpp"
#include "support/web/site.hpp"

namespace quorate::cli::play {
namespace {

namespace http = net::http;

constexpr unsigned replay_seconds_max = 30;

http::Response failed_call_response(const Error& error) {
  return http::text_response(error.code == ErrorCode::invalid ? 400 : 503, error.message + "\n");
}

http::Handler catalog_handler(const Call& call) {
  return [call](const http::Request& /*request*/, const http::Responder& responder) {
    auto answer = call.answer({});
    responder.send(answer ? http::json_response(200, std::move(*answer)) : failed_call_response(answer.error()));
  };
}

http::Handler isolated_handler(const Call& call) {
  return [call](const http::Request& request, const http::Responder& responder) {
    if (!web::is_same_origin_json(request)) {
      responder.send(http::text_response(403, "the request must be JSON from the playground's own page\n"));
      return;
    }
    auto answer = run_isolated([&] { return call.answer(request.body); }, replay_seconds_max);
    responder.send(answer ? http::text_response(200, std::move(*answer)) : failed_call_response(answer.error()));
  };
}

}  // namespace

http::Handler playground_handler() {
  http::Router router;
  router.add("GET", "/", [](const http::Request& request, const http::Responder& responder) {
    responder.send(web::asset_response(request, "play.html"));
  });
  router.add("GET", "/assets/*", [](const http::Request& request, const http::Responder& responder) {
    responder.send(web::asset_response(request, request.path.substr(std::string_view("/assets/").size())));
  });
  for (const Call& call : calls()) {
    router.add(call.has_body ? "POST" : "GET", "/api/" + std::string(call.name),
               call.has_body ? isolated_handler(call) : catalog_handler(call));
  }
  return [routes = std::move(router)](const http::Request& request, const http::Responder& responder) {
    if (web::has_known_host(request, {})) {
      routes.route(request, responder);
    } else {
      responder.send(http::text_response(403, "the playground answers only at localhost or an IP address\n"));
    }
  };
}

}  // namespace quorate::cli::play
