#pragma once

#include "host/disk/log_writer.hpp"
#include "host/disk/snapshotter.hpp"
#include "node/node.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log/wal.hpp"

namespace quorate::host {

// References to the StorageService components that FileScrubber and CatchUpDesk need.
struct StorageParts {
  storage::DataDirectory& directory;
  storage::Wal& wal;
  LogWriter& log;
  Snapshotter& snapshotter;
  node::Node& node;
};

}  // namespace quorate::host
