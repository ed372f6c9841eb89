#include "cli/play/routes.hpp"

#include <string>
#include <utility>

#include "cli/play/catalog.hpp"
#include "cli/play/isolation.hpp"
#include "cli/play/replay.hpp"
#include "net/http/router.hpp"
#include "web/site.hpp"

namespace quorate::cli::play {
namespace {

namespace http = net::http;

constexpr unsigned replay_seconds_max = 30;

http::Handler replay_handler(Result<std::string> (*work)(const RunRequest&)) {
  return [work](const http::Request& request, const http::Responder& responder) {
    if (!web::is_same_origin_json(request)) {
      responder.send(http::text_response(403, "the request must be JSON from the playground's own page\n"));
      return;
    }
    const auto parse_and_work = [&]() -> Result<std::string> {
      const auto run = parse_run_request(request.body);
      return run ? work(*run) : std::unexpected(run.error());
    };
    auto answer = run_isolated(parse_and_work, replay_seconds_max);
    if (answer) {
      responder.send(http::text_response(200, std::move(*answer)));
    } else {
      const Error& error = answer.error();
      responder.send(http::text_response(error.code == ErrorCode::invalid ? 400 : 503, error.message + "\n"));
    }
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
  router.add("GET", "/api/protocols", [](const http::Request& /*request*/, const http::Responder& responder) {
    responder.send(http::json_response(200, describe_protocols()));
  });
  router.add("POST", "/api/trace", replay_handler(trace_run));
  router.add("POST", "/api/save", replay_handler(save_run));
  router.add("POST", "/api/search", replay_handler(search_violation));
  return [routes = std::move(router)](const http::Request& request, const http::Responder& responder) {
    if (web::has_known_host(request, {})) {
      routes.route(request, responder);
    } else {
      responder.send(http::text_response(403, "the playground answers only at localhost or an IP address\n"));
    }
  };
}

}  // namespace quorate::cli::play
