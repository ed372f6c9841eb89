#pragma once

// Lists the holders and waiters of a lock, whichever client library they use. Resetting the scope cancels the listing.

#include <cstdint>
#include <quorate/lock.hpp>
#include <string>
#include <vector>

#include "zookeeper/client/scope.hpp"

namespace quorate::client::recipes {

// These implement zk::list_contenders() and zk::list_semaphore_contenders(). bad_arguments is reported synchronously.
void list_contenders(Scope& scope, const std::string& path, zk::Callback<std::vector<zk::Contender>> done);
void list_semaphore_contenders(Scope& scope, const std::string& path, std::uint32_t slots,
                               zk::Callback<std::vector<zk::Contender>> done);

// Builds a Contender from its znode. `holds` and `is_shared` are left false.
[[nodiscard]] zk::Contender contender_at(std::string path, zk::Data znode);

}  // namespace quorate::client::recipes
