#include "server/console/console_api.hpp"

#include <array>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "net/clock.hpp"
#include "server/config/config_values.hpp"
#include "server/console/identities.hpp"
#include "server/process/audit_log.hpp"
#include "server/process/logging.hpp"
#include "web/site.hpp"

namespace quorate::server {

using net::http::Request;
using net::http::Responder;

namespace {

constexpr std::string_view api_prefix = "/api/v1/";
constexpr std::string_view unknown_host_message =
    "The console does not answer to this host name. Use an IP address, or add the name to admin.consoleHosts.";

std::vector<std::string> own_host_names(const Config& config) {
  std::vector<std::string> names = config.admin.console_hosts;
  for (const HttpPortConfig& port : config.admin.ports) {
    names.push_back(port.host);
  }
  for (const wire::ServerLine& line : config.cluster.servers) {
    names.push_back(line.client_host);
    for (const wire::ServerAddress& address : line.addresses) {
      names.push_back(address.host);
    }
  }
  if (std::array<char, 256> name{}; ::gethostname(name.data(), name.size() - 1) == 0) {
    names.emplace_back(name.data());
  }
  return names;
}

// The scheme of the Authorization header in lower case, and what follows it.
std::pair<std::string, std::string_view> authorization_of(const Request& request) {
  const std::string_view header = request.header("authorization").value_or("");
  const std::size_t space = header.find(' ');
  return {lower(header.substr(0, space)), space == std::string_view::npos ? "" : header.substr(space + 1)};
}

void refuse_without_loop(const ApiCall& call) {
  call.fail(503, "Unavailable", "This server is starting, stopping or stalled.");
}

}  // namespace

struct ConsoleApi::Scan {
  ApiCall call;
  Slice slice;
  std::shared_ptr<const int> count;
};

ConsoleApi::ConsoleApi(AdminRouter& router) : router_(router), host_names_(own_host_names(router.config())) {}

ConsoleApi& ConsoleApi::install(AdminRouter& router) {
  const std::shared_ptr<ConsoleApi> api(new ConsoleApi(router));
  for (const char* path : {"/", "/assets/*"}) {
    router.add("GET", path, Access::anyone,
               [api](const Request& request, const Responder& responder) { api->serve_page(request, responder); });
  }
  for (const char* method : {"GET", "POST"}) {
    router.add(method, fmt::format("{}*", api_prefix), Access::anyone,
               [api](const Request& request, const Responder& responder) { api->dispatch(request, responder); });
  }
  return *api;
}

void ConsoleApi::add_read(const std::string& name, Handler handler) {
  routes_[name] = {.is_change = false, .handler = std::move(handler)};
}

void ConsoleApi::add_change(const std::string& name, Handler handler) {
  routes_[name] = {.is_change = true, .handler = std::move(handler)};
}

void ConsoleApi::serve_page(const Request& request, const Responder& responder) const {
  if (!web::has_known_host(request, host_names_)) {
    responder.send(net::http::text_response(403, fmt::format("{}\n", unknown_host_message)));
    return;
  }
  const std::string_view path = request.path;
  responder.send(web::asset_response(request, path == "/" ? "console.html" : path.substr(path.find('/', 1) + 1)));
}

void ConsoleApi::dispatch(const Request& request, const Responder& responder) {
  const std::string name = request.path.substr(api_prefix.size());
  const bool is_post = request.method == "POST";
  const auto route = routes_.find(name);
  const bool is_known = route != routes_.end() || name == "login" || name == "logout";
  const bool needs_post = route != routes_.end() ? route->second.is_change : name == "logout" || is_post;
  std::optional<std::vector<net::http::Field>> parameters = is_post ? parse_flat_object(request.body) : request.query;
  const bool is_well_formed = parameters.has_value();
  const ApiCall call(std::move(parameters).value_or(std::vector<net::http::Field>()), {.ip = request.peer_host},
                     responder);
  if (!web::has_known_host(request, host_names_)) {
    call.fail(403, "UnknownHost", unknown_host_message);
  } else if (!is_known) {
    call.fail(404, "NotFound", "There is no such API route.");
  } else if (is_post != needs_post) {
    call.fail(405, "MethodNotAllowed", needs_post ? "Use POST." : "Use GET.");
  } else if (is_post && !web::is_same_origin_json(request)) {
    call.fail(403, "CrossSite", "A change needs Content-Type: application/json, and cannot come from another origin.");
  } else if (!is_well_formed) {
    call.fail(400, "BadArguments", "The body must be a JSON object of strings, numbers and booleans.");
  } else if (route != routes_.end()) {
    identify(request, call, [this, route](const ApiCall& known) { run(route->first, route->second, known); });
  } else if (name == "logout") {
    identify(request, call, [this, token = std::string(authorization_of(request).second)](const ApiCall& known) {
      if (known.caller().identity) {
        logins_.remove(token);
        audit(known.caller(), "logout", true);
      }
      describe_login(known.with_caller({.ip = known.caller().ip}));
    });
  } else if (is_post) {
    log_in(request, call);
  } else {
    identify(request, call, [this](const ApiCall& known) { describe_login(known); });
  }
}

void ConsoleApi::identify(const Request& request, const ApiCall& call, const Handler& then) {
  const auto [scheme, secret] = authorization_of(request);
  // A proxy in front of the console may have a login of its own, whose header it passes on.
  if (scheme.empty() || scheme == "basic") {
    then(call);
  } else if (scheme != "bearer") {
    verify(request, call, scheme, secret, then);
  } else if (auto identity = logins_.find(secret, net::monotonic_now())) {
    then(call.with_caller({.ip = request.peer_host, .identity = std::move(identity)}));
  } else {
    call.fail(401, "LoginExpired", "The login has ended. Log in again.");
  }
}

// ZooKeeper accepts any digest password. Here it must be one that the cluster knows, or anyone who reaches the admin
// port, which is often opened for monitoring alone, could make up a login.
void ConsoleApi::verify(const Request& request, const ApiCall& call, std::string_view scheme, std::string_view secret,
                        const Handler& then) {
  if (!router_.authorizer().admits_attempt(request.peer_host, net::monotonic_now())) {
    call.fail(429, "TooManyAttempts", "Too many logins have failed. Wait a few seconds.");
    return;
  }
  const auto conclude = [this, call, then](const Caller& caller, bool is_accepted) {
    // Attempts that were in progress together must not get more answers than the limit allows.
    if (!router_.authorizer().admits_attempt(caller.ip, net::monotonic_now())) {
      call.fail(429, "TooManyAttempts", "Too many logins have failed. Wait a few seconds.");
    } else if (is_accepted) {
      then(call.with_caller(caller));
    } else {
      router_.authorizer().note_failure(caller.ip, net::monotonic_now());
      audit({.ip = caller.ip}, "login", false);
      call.fail(401, "AuthFailed",
                "Wrong user or password. A digest user must be the super user, or be named in the ACL of a znode.");
    }
  };
  const Caller caller{.ip = request.peer_host,
                      .identity = claimed_identity(router_.config(), scheme, secret, request.client_subject)};
  if (!caller.identity || scheme != "digest" || caller.is_super()) {
    conclude(caller, caller.identity.has_value());
    return;
  }
  in_slices(
      call, [this, caller, conclude, id = caller.identity->id, next = 0U](LoopView& loop, MonoTime until) mutable {
        const std::optional<bool> is_named = find_in_acls(loop.replica.tree().acls(), {"digest", id}, next, until);
        if (is_named) {
          router_.service().post([caller, conclude, is_accepted = *is_named] { conclude(caller, is_accepted); });
        }
        return !is_named.has_value();
      });
}

void ConsoleApi::run(const std::string& name, const Route& route, const ApiCall& call) {
  const Caller& caller = call.caller();
  const bool passes = passes_enforcement(router_.config(), caller);
  if (passes && (caller.identity || !route.is_change)) {
    route.handler(call);
    return;
  }
  if (route.is_change) {
    audit(caller, name, false);
  }
  if (caller.identity) {
    call.fail(403, "LoginRequired", "This server enforces authentication with another scheme than that of this login.");
  } else {
    call.fail(401, "LoginRequired", passes ? "Log in to make changes." : "This server requires a login.");
  }
}

void ConsoleApi::log_in(const Request& request, const ApiCall& call) {
  const std::string secret =
      fmt::format("{}:{}", call.parameter("user").value_or(""), call.parameter("password").value_or(""));
  verify(request, call, call.parameter("scheme").value_or("digest"), secret, [this](const ApiCall& known) {
    if (const auto& identity = known.caller().identity) {
      audit(known.caller(), "login", true);
      describe_login(known, logins_.add(*identity, net::monotonic_now()));
    }
  });
}

void ConsoleApi::describe_login(const ApiCall& call, std::string_view token) const {
  const Caller& caller = call.caller();
  admin::JsonWriter json;
  if (!token.empty()) {
    json.field("token", token);
  }
  caller.identity ? json.field("user", caller.user()) : json.field("user", nullptr);
  json.field("scheme", caller.identity ? std::string_view(caller.identity->scheme) : "world");
  json.field("super", caller.is_super());
  json.field("may_read", passes_enforcement(router_.config(), caller));
  json.array("schemes", login_schemes(router_.config()));
  call.reply(json);
}

void ConsoleApi::on_loop(const ApiCall& call, std::function<void(LoopView&)> task) {
  if (!router_.loop().post(std::move(task))) {
    refuse_without_loop(call);
  }
}

void ConsoleApi::in_slices(const ApiCall& call, Slice slice) {
  if (static_cast<std::size_t>(scan_count_.use_count()) > scans_max) {
    call.fail(503, "Busy", "Too many listings and searches are in progress. Try again.");
    return;
  }
  continue_scan(std::make_shared<Scan>(Scan{.call = call, .slice = std::move(slice), .count = scan_count_}));
}

// Scans share the time of one slice, and pause as long, so that together they take at most half of the main loop.
void ConsoleApi::continue_scan(const std::shared_ptr<Scan>& scan) {
  on_loop(scan->call, [this, scan](LoopView& loop) {
    const std::int64_t share_us = slice_ms * 1000 / (scan->count.use_count() - 1);
    if (scan->slice(loop, MonoTime{raw(net::monotonic_now()) + share_us})) {
      router_.service().post(
          [this, scan] { router_.service().after(slice_ms, [this, scan] { continue_scan(scan); }); });
    }
  });
}

void ConsoleApi::audit(const Caller& caller, std::string_view operation, bool is_success,
                       std::string_view znode) const {
  const std::string user = caller.user();
  if (is_success) {
    log_info(fmt::format("console request {} by {} from {}", operation, user, caller.ip));
  }
  if (router_.config().audit) {
    router_.config().audit->write({.user = user,
                                   .ip = caller.ip,
                                   .operation = fmt::format("console:{}", operation),
                                   .znode = std::string(znode),
                                   .result = is_success ? "success" : "failure"});
  }
}

}  // namespace quorate::server
