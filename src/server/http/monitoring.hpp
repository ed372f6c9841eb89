#pragma once

#include "server/http/admin_router.hpp"

namespace quorate::server {

// /metrics, /livez, /readyz and /startupz, on every HTTP port. The probes never wait for the main loop.
void add_monitoring_routes(AdminRouter& router);

}  // namespace quorate::server
