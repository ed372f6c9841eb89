// The console's pages, and the way into the HTTP API: the checks of the Host header and the origin, and logins.

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "programs/server/admin_port/http/admin_router.hpp"
#include "programs/server/admin_port/http/identities.hpp"
#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"
#include "support/web/site.hpp"

namespace quorate::server {

using http_api::api_prefix;
using http_api::ApiCall;
using http_api::ApiRoute;
using http_api::find_api_route;
using net::http::Request;
using net::http::Responder;

namespace {

void serve_console_page(AdminRouter& router, const Request& request, const Responder& responder) {
  if (!router.has_known_host(request)) {
    responder.send(net::http::text_response(403, fmt::format("{}\n", unknown_host.message)));
    return;
  }
  const std::string_view path = request.path;
  responder.send(web::asset_response(request, path == "/" ? "console.html" : path.substr(path.find('/', 1) + 1)));
}

void describe_login(AdminRouter& router, const ApiCall& call, std::string_view token = {}) {
  const Caller& caller = call.caller();
  JsonWriter json;
  if (!token.empty()) {
    json.field("token", token);
  }
  json.field("user", caller.identity ? std::optional(caller.user()) : std::nullopt);
  json.field("scheme", caller.identity ? std::string_view(caller.identity->scheme) : "world");
  json.field("super", caller.is_super());
  const std::optional<HttpRefusal> refusal = router.login_rules().refusal(Access::znodes, caller);
  json.field("may_read", !refusal);
  json.text_or_null("reason", refusal.value_or(HttpRefusal()).message);
  // The dialog offers the first scheme, which should be one that the login rules accept.
  std::vector<std::string_view> schemes = login_schemes(router.config());
  const auto sufficient = std::ranges::find_if(schemes, [&](std::string_view scheme) {
    const Caller with_scheme{.ip = caller.ip,
                             .is_local = caller.is_local,
                             .identity = replica::VerifiedIdentity{.scheme = std::string(scheme), .id = {}},
                             .has_client_certificate = scheme == "x509"};
    return !router.login_rules().refusal(Access::znodes, with_scheme);
  });
  std::ranges::rotate(schemes, sufficient);
  json.field("schemes", schemes);
  json.text_or_null("cluster_name", router.config().admin.cluster_name);
  json.text_or_null("cluster_color", router.config().admin.cluster_color);
  call.reply(json);
}

Authenticator::Receiver with_caller(AdminRouter& router, const ApiCall& call, const http_api::Handler& then) {
  return [&router, call, then](const Authenticator::Outcome& caller) {
    if (caller) {
      then(call.with_caller(*caller));
      return;
    }
    if (caller.error().code == "AuthFailed") {
      router.api_host().audit(call.caller(), "login", false, "");
    }
    call.fail(caller.error());
  };
}

void log_in(AdminRouter& router, const Request& request, const ApiCall& call) {
  const std::string secret =
      fmt::format("{}:{}", call.parameter("user").value_or(""), call.parameter("password").value_or(""));
  const auto add_login = [&router](const ApiCall& known) {
    if (const auto& identity = known.caller().identity) {
      router.api_host().audit(known.caller(), "login", true, "");
      describe_login(router, known, router.authenticator().logins().add(*identity, net::monotonic_now()));
    }
  };
  router.authenticator().verify(request, call.parameter("scheme").value_or("digest"), secret,
                                with_caller(router, call, add_login));
}

// Calls `then` with the caller that the Authorization header names, or refuses the call.
void identify(AdminRouter& router, const Request& request, const ApiCall& call, const http_api::Handler& then) {
  Authenticator& authenticator = router.authenticator();
  const Authenticator::Receiver receiver = router.with_host_check(request, with_caller(router, call, then));
  const std::optional<std::string_view> token = call.parameter("session");
  // A login must not end before the session that it keeps alive (W-206).
  if (request.method == "POST" && (token || request.path.ends_with("/session/open"))) {
    if (const auto [scheme, secret] = authorization_of(request); scheme == "bearer") {
      authenticator.logins().renew(secret, net::monotonic_now());
    }
  }
  if (token) {
    authenticator.identify_in_session(request, *token, receiver);
  } else {
    authenticator.identify(request, receiver);
  }
}

void dispatch_api_call(AdminRouter& router, const ApiRoute* route, const Request& request, const ApiCall& call) {
  const std::string name = request.path.substr(api_prefix.size());
  const bool is_post = request.method == "POST";
  http_api::Service& service = router.api_host().service();
  if (route == nullptr) {
    call.fail(404, "NotFound", "There is no such API route. /api/v1/openapi.json describes all routes.");
  } else if (route->is_post ? !is_post : request.method != "GET" && request.method != "HEAD") {
    call.fail(405, "MethodNotAllowed", route->is_post ? "Use POST." : "Use GET.");
  } else if (is_post && !web::is_same_origin_json(request)) {
    call.fail(403, "CrossSite", "A change needs Content-Type: application/json, and cannot come from another origin.");
  } else if (service.handlers().contains(name)) {
    identify(router, request, call, [&service, route](const ApiCall& known) { service.answer(*route, known); });
  } else if (!call.fault().empty()) {
    call.fail(400, "BadArguments", call.fault());
  } else if (name == "logout") {
    identify(
        router, request, call, [&router, token = std::string(authorization_of(request).second)](const ApiCall& known) {
          if (known.caller().identity) {
            router.authenticator().logins().remove(token);
            router.api_host().audit(known.caller(), "logout", true, "");
          }
          describe_login(router, known.with_caller({.ip = known.caller().ip, .is_local = known.caller().is_local}));
        });
  } else if (is_post) {
    log_in(router, request, call);
  } else {
    identify(router, request, call, [&router](const ApiCall& known) { describe_login(router, known); });
  }
}

void receive_api_call(AdminRouter& router, const Request& request, const Responder& responder) {
  const ApiRoute* const route = find_api_route(request.path.substr(api_prefix.size()), request.method == "POST");
  router.api_host().parse(route, request, responder, std::bind_front(dispatch_api_call, std::ref(router), route));
}

}  // namespace

void add_console(AdminRouter& router) {
  for (const char* path : {"/", "/assets/*"}) {
    router.add_open("GET", path, std::bind_front(serve_console_page, std::ref(router)));
  }
  router.add_open("*", fmt::format("{}*", api_prefix), std::bind_front(receive_api_call, std::ref(router)));
  const http_api::Handlers& handlers = router.api_host().service().handlers();
  for (const ApiRoute& route : http_api::api_routes()) {
    ensure(handlers.contains(route.name) || route.name == "login" || route.name == "logout",
           "every route has a handler");
    router.note_route(fmt::format("{}{}", api_prefix, route.name), route.access);
  }
}

}  // namespace quorate::server
