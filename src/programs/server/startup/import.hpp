#pragma once

// Converts ZooKeeper's data to Quorate's format, within the same data directory (docs/internals/import.md).
//
// The converted snapshot is written to a staging directory, and writing the file `imported` then commits the import.
// The snapshot stays staged until the servers have agreed whose data the cluster starts from. A standalone server uses
// it at once.

#include <functional>
#include <optional>
#include <string>

#include "programs/server/config/config.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/record.hpp"

namespace quorate::server {

struct ImportOptions {
  bool is_dry_run = false;
  bool replaces = false;  // Quorate data that is already there is set aside.
  bool accepts_loss = false;
  bool ignores_digest = false;
  bool trusts_logs = false;          // Logs that may be incomplete are taken as they are.
  bool trusts_server_lines = false;  // The voters that /zookeeper/config names are ignored.
  bool trusts_ensemble = false;      // Skips the check that all servers' data comes from the same ensemble.
  std::function<void(const std::string&)> progress;
  std::function<void(const std::string&)> warn;
};

// Runs the import, and returns a summary of several lines. It can be repeated after any failure or crash. Errors:
// corrupt for damage in ZooKeeper's files; refused if the directory holds other Quorate data; not_found if there is
// nothing to import; busy; io.
Result<std::string> import_zookeeper_data(const Config& config, storage::Disk& disk, const ImportOptions& options);

// Returns an error if ZooKeeper's files or the state of an import forbid a start in this directory.
[[nodiscard]] std::optional<Error> refuse_import_state(const Config& config, storage::Disk& disk);

// Whether the directory holds ZooKeeper's data and none of Quorate's.
[[nodiscard]] bool needs_import(const Config& config, storage::Disk& disk);
// Whether an imported snapshot is still in the staging directory.
Result<bool> is_import_staged(const Config& config, storage::Disk& disk);

// Whether the directory has imported ZooKeeper's files, and these are still there and not sealed.
[[nodiscard]] bool needs_seal(const Config& config, storage::Disk& disk);
// Keeps ZooKeeper from starting on the imported files. A failure is logged, and the next start tries again.
void seal_imported_files(const Config& config);

// Opens or creates the data directory of a staged import, and calls begin_start() on it.
Result<storage::DataDirectory> open_for_import(const Config& config, storage::Disk& disk,
                                               const migrate::ImportRecord& record);
// Carries out the durable decision in `record`. If this server's data was chosen, the staged snapshot starts a cluster
// with this server as its only voter. Otherwise the snapshot is discarded.
Result<void> conclude_import(storage::DataDirectory& directory, const migrate::ImportRecord& record);

// Whether the cluster has started from this directory's import, and still waits for the other listed voters
// (node::Node::is_forming()). If the wait is over, it calls end_forming(). `is_sole_voter` refers to the newest
// configuration in the log.
[[nodiscard]] bool goes_on_forming(const Config& config, const storage::DataDirectory& directory, bool is_sole_voter);
// Records that the wait for the other voters is over, so that it does not begin again if the cluster later shrinks to
// this server. A failure is logged, and the next start tries again.
void end_forming(const storage::DataDirectory& directory);

}  // namespace quorate::server
