#pragma once

#include <memory>

#include "host/disk/storage_options.hpp"
#include "node/common/node_types.hpp"
#include "paxos/cluster.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log/wal.hpp"

namespace quorate::host {

// All that a StorageService and a Node need. The application's state went where StartEnvironment::recover() put it.
struct OpenedData {
  std::unique_ptr<storage::DataDirectory> directory;
  std::unique_ptr<storage::Wal> wal;
  node::StoredLog stored;
  paxos::Cluster cluster;  // That this server belongs to.
  StartFindings findings;
  bool is_sole_voter = false;
};

}  // namespace quorate::host
