#pragma once

#include <cstdint>
#include <functional>

#include "programs/server/admin_port/http/admin_router.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"

namespace quorate::server {

using http_api::ApiCall;

// Serves the console's pages, and passes the requests under /api/v1/ to http_api::Service. Before that it checks the
// Host header and the origin of a change, and finds out who the caller is. It answers login and logout itself.
void add_console(AdminRouter& router);

// The data that a handler reads. `tree` includes the sessions, the history, and the ACLs that decide what a caller may
// see.
enum class LoopSource : std::uint8_t { tree, status };
// Returns a handler that runs `handle` on the main loop. It answers with status 503 if the main loop cannot take the
// work, or if the work needs the tree and that is incomplete.
[[nodiscard]] http_api::Handler on_main_loop(LoopLink& link, LoopSource source,
                                             std::function<void(LoopView&, const ApiCall&)> handle);

// ---- The groups of routes, each in a file of its own.

// The routes that cover the whole cluster: cluster, leader/*, sessions, session/* and traffic (docs/http-api.md).
void add_cluster_routes(http_api::Handlers& routes, AdminRouter& router);
// GET doctor.
void add_doctor_route(http_api::Handlers& routes, AdminRouter& router);
// GET migration.
void add_migration_route(http_api::Handlers& routes, AdminRouter& router);

}  // namespace quorate::server
