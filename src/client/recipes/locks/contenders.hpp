#pragma once

// Reads who holds a lock and who waits for it, whichever library they use. Resetting the scope ends the reading.

#include <cstdint>
#include <quorate/lock.hpp>
#include <string>
#include <vector>

#include "client/scope.hpp"

namespace quorate::client::recipes {

// As zk::list_contenders() and zk::list_semaphore_contenders(). bad_arguments is reported at once.
void list_contenders(Scope& scope, const std::string& path, zk::Callback<std::vector<zk::Contender>> done);
void list_semaphore_contenders(Scope& scope, const std::string& path, std::uint32_t slots,
                               zk::Callback<std::vector<zk::Contender>> done);

// The contender whose znode this is. `holds` and `is_shared` are false.
[[nodiscard]] zk::Contender contender_at(std::string path, zk::Data znode);

}  // namespace quorate::client::recipes
