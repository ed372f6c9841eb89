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

// Imports if importZooKeeperData asks for it, and then agrees with the other servers on the copy that the cluster
// starts from. Afterwards the directory is that of the cluster's only voter, or an empty one that joins. Does nothing
// in any other directory. The other arguments are those of find_cluster().
Started<void> finish_import(const Config& config, storage::Disk& disk, std::vector<net::Listener>& listeners,
                            Signals* signals, Doorkeeper* door);

// Whether the directory's cluster started from this very directory's import, which is in no log.
[[nodiscard]] bool is_import_origin(const storage::DataDirectory& directory);

}  // namespace quorate::server
