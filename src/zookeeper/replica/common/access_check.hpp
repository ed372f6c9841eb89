#pragma once

// The answer of `quorate access check`.

#include <string>

#include "zookeeper/replica/common/owners.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Returns the JSON of what `query.identity` may do at the valid path `query.target`. `own` is the caller's login that
// the query names, or null. It must not be null unless the caller is an operator.
[[nodiscard]] std::string check_access(const tree::Tree& tree, tree::CredentialsView caller, const tree::Identity* own,
                                       const wire::AccessQuery& query, const Owners& owners);

}  // namespace quorate::replica
