#pragma once

#include "server/http/admin_router.hpp"

namespace quorate::server {

// ZooKeeper's AdminServer commands (operations 3.2) other than snapshot and restore, and those for degradation levels.
void add_admin_commands(AdminRouter& router);

}  // namespace quorate::server
