#pragma once

// `quorate export`: a stopped server's state as a data directory on which ZooKeeper starts.

#include <string>

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/disk.hpp"

namespace quorate::server {

// Applies the whole log of `from`, which is only read, and writes one snapshot into `to`/version-2. Returns a summary
// of several lines. Errors: refused if that exists or there is no data; corrupt; those of DataDirectory::inspect().
Result<std::string> export_for_zookeeper(storage::Disk& disk, const storage::Paths& from, const std::string& to);

}  // namespace quorate::server
