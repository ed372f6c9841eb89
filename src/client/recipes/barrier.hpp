#pragma once

// The barrier that is closed while a persistent znode exists. Each function runs on a scope of its own, and resetting
// that scope ends it. They behave as the methods of zk::Barrier.

#include <string>

#include "client/scope.hpp"

namespace quorate::client::recipes {

void close_barrier(Scope& scope, const std::string& path, zk::Callback<void> done);
void open_barrier(Scope& scope, const std::string& path, zk::Callback<void> done);
void wait_for_barrier(Scope& scope, const std::string& path, zk::Callback<void> done);

}  // namespace quorate::client::recipes
