#pragma once

#include "server/admin/http/admin_router.hpp"

namespace quorate::server {

// Everything that the HTTP ports of `quorate serve` offer.
void add_all_routes(AdminRouter& router);

}  // namespace quorate::server
