#include "server/http/admin_router.hpp"

#include <fmt/format.h>
#include <memory>
#include <optional>
#include <utility>

#include "net/clock.hpp"
#include "server/process/audit_log.hpp"
#include "server/process/logging.hpp"
#include "server/process/process_facts.hpp"
#include "server/process/version.hpp"

namespace quorate::server {

using net::http::Request;
using net::http::Responder;
using net::http::Response;

Response command_response(std::string_view command, admin::JsonWriter& data, std::string_view error) {
  data.field("command", command);
  error.empty() ? data.field("error", nullptr) : data.field("error", error);
  return net::http::json_response(200, data.finish());
}

Response command_response(std::string_view command, int status, std::string_view error) {
  admin::JsonWriter nothing;
  Response response = command_response(command, nothing, error);
  response.status = status;
  return response;
}

AdminRouter::AdminRouter(const ConfigReading& reading, net::http::Service& service, LoopLink& loop)
    : reading_(reading), service_(service), loop_(loop), authorizer_(reading.config) {
  for (const char* method : {"GET", "POST"}) {
    for (const char* rest : {"", "/*"}) {
      admin_routes_.add(
          method, config().admin.command_path + rest,
          [this](const Request& request, const Responder& responder) { run_command(request, responder); });
    }
  }
}

void AdminRouter::add(std::string method, std::string path, Access access, net::http::Handler handler) {
  if (access == Access::super_user) {
    handler = [this, name = path, guarded = std::move(handler)](const Request& request, const Responder& responder) {
      if (authorize(name, request, responder)) {
        guarded(request, responder);
      }
    };
  }
  admin_routes_.add(std::move(method), std::move(path), std::move(handler));
}

void AdminRouter::add_command(const AdminCommand& command) {
  for (const std::string_view name : command.names) {
    commands_.insert_or_assign(name, command);
  }
}

void AdminRouter::add_to_all_ports(const std::string& path, const net::http::Handler& handler) {
  admin_routes_.add("GET", path, handler);
  metrics_routes_.add("GET", path, handler);
}

void AdminRouter::route(bool is_admin_port, const Request& request, const Responder& responder) const {
  (is_admin_port ? admin_routes_ : metrics_routes_).route(request, responder);
}

bool AdminRouter::authorize(std::string_view name, const Request& request, const Responder& responder) {
  const MonoTime now = net::monotonic_now();
  const Authorizer::Decision decision = authorizer_.check(request, now);
  if (decision.status == 200) {
    log_info(fmt::format("admin request {} by {} from {}", name, decision.user, request.peer_host));
    if (config().audit) {
      const std::optional<std::string_view> level = request.parameter("level");
      config().audit->write({.user = decision.user,
                             .ip = request.peer_host,
                             .operation = fmt::format("admin:{}{}{}", name, level ? ":" : "", level.value_or("")),
                             .result = "invoked"});
    }
    return true;
  }
  if (refusal_lines_.admit(now)) {
    log_warning(fmt::format("admin request {} from {} refused: {}", name, request.peer_host, decision.error));
  }
  Response refusal = command_response(name, decision.status, decision.error);
  refusal.closes = decision.status == 429;
  responder.send(std::move(refusal));
  return false;
}

void AdminRouter::run_command(const Request& request, const Responder& responder) {
  const std::string_view rest = std::string_view(request.path).substr(config().admin.command_path.size());
  if (rest.size() <= 1) {
    responder.send(list_commands());
    return;
  }
  const std::string_view name = rest.substr(1);
  const auto found = commands_.find(name);
  if (found == commands_.end()) {
    responder.send(command_response(name, 200, fmt::format("Unknown command: {}", name)));
    return;
  }
  const AdminCommand& command = found->second;
  const bool is_open = command.access == Access::anyone;
  const std::string_view method = request.method == "HEAD" && is_open ? "GET" : std::string_view(request.method);
  if (method != command.method && method != "POST") {
    Response refusal = command_response(command.names.front(), 405, fmt::format("Use {}", command.method));
    refusal.headers.push_back({.name = "Allow", .value = std::string(command.method)});
    responder.send(std::move(refusal));
  } else if (is_open || authorize(command.names.front(), request, responder)) {
    command.handler(request, responder);
  }
}

Response AdminRouter::list_commands() const {
  std::string path;
  for (const char each : config().admin.command_path) {
    path += std::string_view("\"<>&").contains(each) ? fmt::format("%{:02X}", static_cast<int>(each))
                                                     : std::string(1, each);
  }
  Response page{.content_type = "text/html; charset=utf-8"};
  for (const auto& [name, command] : commands_) {
    if (name == command.names.front()) {
      page.body += fmt::format("<a href=\"{0}/{1}\">{1}</a>\n<br/>\n", path, name);
    }
  }
  return page;
}

void AdminRouter::with_status(const admin::Parts& parts, const StatusReceiver& then) {
  if (loop_.post([this, parts, then](LoopView& view) { with_status(view, parts, then); })) {
    return;
  }
  admin::Snapshot snapshot;
  snapshot.server.version = admin::version_text(version(), commit(), commit_date());
  snapshot.server.serving = false;
  constexpr replica::Degradation level = replica::Degradation::drained;
  snapshot.server.degradation = {
      .level = std::to_underlying(level), .name = describe(level), .reason = "this server is starting or stopping"};
  snapshot.environment = environment();
  then(snapshot);
}

void AdminRouter::with_status(LoopView& view, const admin::Parts& parts, const StatusReceiver& then) {
  view.admin.collect(parts, [this, then](const std::shared_ptr<const admin::Snapshot>& snapshot) {
    service_.post([then, snapshot] { then(*snapshot); });
  });
}

}  // namespace quorate::server
