#pragma once

// Placeholder ACLs that mean "inherit the ACL of the parent". Scope::create() and Scope::multi() accept
// them with any server. If Options::default_acl is set, it is used instead.

#include <quorate/types.hpp>
#include <string_view>
#include <vector>

#include "zookeeper/client/scope.hpp"

namespace quorate::client {

// The parent's ACL as it is.
[[nodiscard]] zk::Acl parent_acl();
// The parent's ACL, in which those who may take part in a recipe there may also write, create and delete. Otherwise a
// contender below a parent that only lets it read and create could never release its lock.
[[nodiscard]] zk::Acl recipe_acl();
// Whether `acl` is one of these two.
[[nodiscard]] bool is_inherited(const zk::Acl& acl);
// Whether the server has replaced a password hash by "x", because the reader lacks the admin permission.
[[nodiscard]] bool has_hidden_hash(const zk::Acl& acl);

// Turns the inherited ACL `wanted` of a new znode at `path` into one that any kind of request can carry to the present
// server. `done` may run synchronously. Errors: no_node if the parent is missing, and those of the connection.
void resolve_acl(Scope& scope, std::string_view path, const zk::Acl& wanted, zk::Callback<zk::Acl> done,
                 zk::CallOptions call = {});
// The same for all creates of a multi. An error names the operation, as that of the multi would.
void resolve_acls(Scope& scope, std::vector<zk::Op> operations, zk::Callback<std::vector<zk::Op>> done,
                  zk::CallOptions call);

}  // namespace quorate::client
