#pragma once

// The file names of a snapshot during and after its installation. A file <index>.install is complete and
// durable, but the log may not have been restarted after it yet. Only recovery reads such a file.

#include <string>
#include <vector>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

[[nodiscard]] std::string snapshot_path(const DataDirectory& directory, Index index);
[[nodiscard]] std::string install_path(const DataDirectory& directory, Index index);
// Lists the snapshots whose installation was interrupted, newest first.
Result<std::vector<SnapshotFile>> list_installs(DataDirectory& directory);
// Durably renames <index>.install to <index>.snapshot. Call it once the log has been restarted. Errors are fatal.
Result<void> finish_install(DataDirectory& directory, Index index);

}  // namespace quorate::storage
