#pragma once

// Derives the configuration of the main loop's components from the server's Config.

#include <cstddef>
#include <string>
#include <string_view>

#include "programs/server/config/config.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "zookeeper/replica/front/front.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

// Fills in the defaults that depend on this machine's memory.
[[nodiscard]] Config for_this_machine(Config config);
[[nodiscard]] replica::ReplicaConfig replica_config(const Config& config, const storage::Identity& identity);
// The command line of `quorate verify` or `quorate repair` for this server's directories.
[[nodiscard]] std::string directory_command(const Config& config, std::string_view command);
// How many clients may wait before they are accepted.
[[nodiscard]] int client_backlog(const Config& config);
// Returns the configuration for one of `fronts` client loops. Server-wide limits are divided among the loops.
[[nodiscard]] replica::FrontConfig front_config(const Config& config, std::size_t fronts = 1);

// It reads the key store of the client port.
[[nodiscard]] replica::Owners owners_of(const Config& config);

}  // namespace quorate::server
