#pragma once

// The stage of a start that finishes an import of ZooKeeper's data (docs/internals/import.md).

#include <vector>

#include "net/listener.hpp"
#include "server/config/config.hpp"
#include "server/process/signals.hpp"
#include "server/startup/doorkeeper.hpp"
#include "server/startup/start.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/disk.hpp"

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
