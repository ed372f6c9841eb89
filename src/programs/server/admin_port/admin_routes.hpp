#pragma once

#include "programs/server/admin_port/http/admin_router.hpp"

namespace quorate::server {

// Registers every HTTP route of `quorate serve`.
void add_all_routes(AdminRouter& router);

}  // namespace quorate::server
