#pragma once

#include "server/admin/http/admin_router.hpp"

namespace quorate::server {

// Adds ZooKeeper's command `shed_connections`, which disconnects a share of this server's clients (S-251).
void add_shed_command(AdminRouter& router);

}  // namespace quorate::server
