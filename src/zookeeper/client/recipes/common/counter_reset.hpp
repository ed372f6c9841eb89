#pragma once

#include <string>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

// Resets the sequence counter of an empty znode (T-08). One multi deletes the znode, and creates it again with the same
// data, ACL and kind. Nothing is repeated. Errors: not_empty, no_node, bad_version if it was changed meanwhile, no_auth
// if the session may not replace it or read all of its ACL, and those of the connection.
void reset_counter(Scope& scope, const std::string& path, zk::Callback<void> done);

}  // namespace quorate::client::recipes
