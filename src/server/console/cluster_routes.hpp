#pragma once

#include "server/console/console_api.hpp"

namespace quorate::server {

// The routes that speak for all members: cluster, leader/*, sessions, session/* and traffic (docs/http-api.md).
void add_cluster_routes(ConsoleApi& api);

}  // namespace quorate::server
