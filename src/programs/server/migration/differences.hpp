#pragma once

// Finds the differences in data limits and settings that clients would notice after the switch from ZooKeeper.

#include <string>
#include <vector>

#include "programs/server/config/config.hpp"
#include "zookeeper/migrate/live/coordinator.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/migration/state.hpp"

namespace quorate::server {

// Returns one sentence per difference. config.migration must be set.
[[nodiscard]] std::vector<std::string> differences_after_switch(const Config& config, const tree::Tree& tree,
                                                                const wire::MigrationState::Survey& survey);

// Returns a warning if clients may keep using ZooKeeper addresses where nothing will answer (M-406), and otherwise "".
[[nodiscard]] std::string stranded_clients_warning(const Config& config,
                                                   const std::vector<migrate::Coordinator::ServerView>& servers);

}  // namespace quorate::server
