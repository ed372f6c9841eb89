#pragma once

#include "server/console/console_api.hpp"

namespace quorate::server {

// GET znode, children and search.
void add_znode_reads(ConsoleApi& api);

}  // namespace quorate::server
