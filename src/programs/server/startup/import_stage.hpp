#pragma once

// The stage of a start that finishes an import of ZooKeeper's data (docs/internals/import.md).

#include <vector>

#include "programs/server/config/config.hpp"
#include "programs/server/process/signals.hpp"
#include "programs/server/startup/doorkeeper.hpp"
#include "programs/server/startup/start.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/net/listener.hpp"

namespace quorate::server {

// Runs the import if importZooKeeperData asks for it, and then agrees with the other servers whose data the cluster
// starts from. Afterwards this server is either the cluster's only voter, or empty and ready to join. It does nothing
// if no import is pending. See open_data() for the last three arguments.
Started<void> finish_import(const Config& config, storage::Disk& disk, std::vector<net::Listener>& listeners,
                            Signals* signals, Doorkeeper* door);

// Whether the cluster has started from this directory's import. The imported data is then only in snapshots, and cannot
// be rebuilt from the log.
[[nodiscard]] bool is_import_origin(const storage::DataDirectory& directory);

}  // namespace quorate::server
