#pragma once

// The admin command `snapshot` (operations 3.3): has a snapshot written and streams its file to the super user.

#include "server/http/admin_router.hpp"

namespace quorate::server {

void add_snapshot_command(AdminRouter& router);

}  // namespace quorate::server
