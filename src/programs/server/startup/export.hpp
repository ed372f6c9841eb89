#pragma once

// `quorate export` converts a stopped server's state to a data directory for ZooKeeper.

#include <string>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"

namespace quorate::server {

// Replays the whole log of `from` without changing it, and writes one snapshot into `to`/version-2. Returns a summary
// of several lines. Errors: refused if version-2 is not empty or there is no data; corrupt; any error of
// DataDirectory::inspect().
Result<std::string> export_for_zookeeper(storage::Disk& disk, const storage::Paths& from, const std::string& to);

}  // namespace quorate::server
