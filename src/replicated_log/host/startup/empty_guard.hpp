#pragma once

// An empty directory proves nothing: it may be the mount point of a missing volume, or a restore may have been
// interrupted. These functions say whether it may become part of an empty cluster.

#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

// A restore or a rescue prepares the new data in this folder of dataDir, which exists until the command has finished.
inline constexpr const char* restore_folder = "restore.unfinished";

[[nodiscard]] bool has_unfinished_restore(storage::Disk& disk, const storage::Paths& paths);
// Whether no restore is unfinished, and either db.autocreate is true or the file `initialize` exists.
[[nodiscard]] bool may_be_empty(const ClusterOptions& cluster, storage::Disk& disk, const storage::Paths& paths);
// Removes the file `initialize`. Call it once the directory durably belongs to a cluster. It returns disk errors.
Result<void> remove_initialize_file(const storage::DataDirectory& directory);

}  // namespace quorate::host
