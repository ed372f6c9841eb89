#pragma once

// The answers about access rules that a server gives by itself, without the log.

#include <expected>
#include <string>

#include "support/base/json_writer.hpp"
#include "zookeeper/replica/common/owners.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Returns the JSON that getAccess and the HTTP API answer with. Errors: bad_arguments, and no_auth unless the
// caller is an operator or asks about its own login.
[[nodiscard]] std::expected<std::string, tree::Status> report_access(const tree::Tree& tree,
                                                                     tree::CredentialsView caller,
                                                                     const wire::AccessQuery& query,
                                                                     const Owners& owners);

// Returns ok if a change may enter the log. It returns bad_arguments for one that would revoke an owner or the caller.
[[nodiscard]] tree::Status admit_access_change(const tree::Tree& tree, tree::CredentialsView caller,
                                               const tree::AccessChange& change, const Owners& owners);

// Adds the fields that describe a rule to the current object.
void write_rule(JsonWriter& json, const tree::AccessRule& rule);
// Returns "revoked", "operator", "closed", "read" or "write".
[[nodiscard]] std::string_view name_of(tree::AccessRule::Kind kind);

}  // namespace quorate::replica
