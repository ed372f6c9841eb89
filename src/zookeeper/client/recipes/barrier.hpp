#pragma once

// The implementation of zk::Barrier, which is closed while a persistent znode exists. Each call needs a scope of its
// own, and resetting that scope cancels it.

#include <string>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

void close_barrier(Scope& scope, const std::string& path, zk::Callback<void> done);
void open_barrier(Scope& scope, const std::string& path, zk::Callback<void> done);
void wait_for_barrier(Scope& scope, const std::string& path, zk::Callback<void> done);

}  // namespace quorate::client::recipes
