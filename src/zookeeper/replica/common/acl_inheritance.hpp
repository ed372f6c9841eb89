#pragma once

// Gives a new znode the ACL of its parent. This happens before the write enters the log, so the entry holds an
// ordinary ACL. A client cannot do it in all cases, because it may not see the ACL or its password hashes.

#include <optional>
#include <string>
#include <string_view>

#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Returns `path` if it exists, and otherwise its nearest ancestor that does. New znodes at and below `path` inherit the
// ACL of that znode. The path need not be valid.
[[nodiscard]] std::string_view nearest_existing(const tree::Tree& tree, std::string_view path);

// Returns `body`, from which `request` was decoded, with the inherited ACL in each create that asks for it. Returns
// nothing if none asks, or if the ACLs are too large. In the latter case, the write later fails with invalid_acl.
[[nodiscard]] std::optional<std::string> with_inherited_acls(const tree::Tree& tree, tree::CredentialsView caller,
                                                             const wire::Request& request, ByteView body);

}  // namespace quorate::replica
