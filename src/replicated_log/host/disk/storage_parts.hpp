#pragma once

#include "replicated_log/host/disk/log_writer.hpp"
#include "replicated_log/host/disk/snapshotter.hpp"
#include "replicated_log/node/node.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/log/wal.hpp"

namespace quorate::host {

// References to the StorageService components that FileScrubber and CatchUpWorker need.
struct StorageParts {
  storage::DataDirectory& directory;
  storage::Wal& wal;
  LogWriter& log;
  Snapshotter& snapshotter;
  node::Node& node;
};

}  // namespace quorate::host
