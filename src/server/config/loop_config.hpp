#pragma once

// What the configuration means for the parts that a loop is made of; private to it.

#include <cstddef>
#include <string>
#include <string_view>

#include "replica/front/front.hpp"
#include "replica/replica.hpp"
#include "server/config/config.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::server {

// What the machine decides where the configuration does not.
[[nodiscard]] Config for_this_machine(Config config);
[[nodiscard]] replica::ReplicaConfig replica_config(const Config& config, const storage::Identity& identity);
// The command line of `quorate verify` or `quorate repair` for this server's directories.
[[nodiscard]] std::string directory_command(const Config& config, std::string_view command);
// How many clients may wait before they are accepted.
[[nodiscard]] int client_backlog(const Config& config);
// Of one of so many fronts that have clients: what limits all of them together is shared out.
[[nodiscard]] replica::FrontConfig front_config(const Config& config, std::size_t fronts = 1);

}  // namespace quorate::server
