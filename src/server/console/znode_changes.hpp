#pragma once

#include "server/console/console_api.hpp"

namespace quorate::server {

// POST znode/create, znode/set and znode/delete.
void add_znode_changes(ConsoleApi& api);

}  // namespace quorate::server
