#pragma once

// `quorate export` converts a stopped server's state to a data directory for ZooKeeper.

#include <string>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"

namespace quorate::server {

// Replays the whole log of `from` without changing it, and writes one snapshot into `to`/version-2. Returns a summary
// of several lines. Errors: refused if version-2 is not empty, there is no data, or the export would expose what
// access rules protect and `drops_protection` is false; corrupt; any error of
// DataDirectory::inspect().
Result<std::string> export_for_zookeeper(storage::Disk& disk, const storage::Paths& from, const std::string& to,
                                         bool drops_protection);

}  // namespace quorate::server
