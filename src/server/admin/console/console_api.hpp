#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "api/routes/api_call.hpp"
#include "api/routes/route_table.hpp"
#include "server/admin/http/admin_router.hpp"

namespace quorate::server {

using api::ApiCall;

// Serves the console's pages, and passes the requests under /api/v1/ to api::Service. Before that it checks the Host
// header and the origin of a change, and finds out who the caller is. It answers login and logout itself.
class ConsoleApi {
 public:
  using Handler = api::Handler;

  // The router owns the result.
  static ConsoleApi& install(AdminRouter& router);

  // See api::Service::add().
  void add(std::string_view name, Handler handler);

  // The data that a task reads. `tree` includes the sessions, the history, and the ACLs that decide what a caller may
  // see.
  enum class Source : std::uint8_t { tree, status };
  // Any thread may call it. It answers with status 503 if the main loop cannot take the work, or if the work needs the
  // tree and that is incomplete.
  void on_loop(const ApiCall& call, std::function<void(LoopView&)> task, Source source = Source::tree);
  void audit(const Caller& caller, std::string_view operation, bool is_success) const {
    router_.api_host().audit(caller, operation, is_success, "");
  }

  [[nodiscard]] AdminRouter& router() { return router_; }

 private:
  explicit ConsoleApi(AdminRouter& router) : router_(router) {}
  void serve_page(const net::http::Request& request, const net::http::Responder& responder) const;
  void dispatch(const net::http::Request& request, const net::http::Responder& responder);
  // Calls `then` with the caller that the Authorization header names, or refuses the call.
  void identify(const net::http::Request& request, const ApiCall& call, const Handler& then);
  [[nodiscard]] Authenticator::Receiver with_caller(const ApiCall& call, const Handler& then) const;
  void log_in(const net::http::Request& request, const ApiCall& call);
  void describe_login(const ApiCall& call, std::string_view token = {}) const;

  AdminRouter& router_;
};

// ---- The groups of routes, each in a file of its own.

// The routes that cover the whole cluster: cluster, leader/*, sessions, session/* and traffic (docs/http-api.md).
void add_cluster_routes(ConsoleApi& api);
// GET doctor.
void add_doctor_route(ConsoleApi& api);
// GET migration.
void add_migration_route(ConsoleApi& api);

}  // namespace quorate::server
