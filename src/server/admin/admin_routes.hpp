#pragma once

#include "server/admin/http/admin_router.hpp"

namespace quorate::server {

// Registers every HTTP route of `quorate serve`.
void add_all_routes(AdminRouter& router);

}  // namespace quorate::server
