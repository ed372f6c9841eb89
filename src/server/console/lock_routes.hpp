#pragma once

#include "server/console/console_api.hpp"

namespace quorate::server {

// GET locks.
void add_lock_routes(ConsoleApi& api);

}  // namespace quorate::server
