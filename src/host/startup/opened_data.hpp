#pragma once

#include <memory>

#include "host/disk/storage_options.hpp"
#include "node/common/node_types.hpp"
#include "paxos/cluster.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log/wal.hpp"

namespace quorate::host {

// The result of a start, from which a StorageService and a Node are built. The application's state is not included,
// because StartEnvironment::recover() keeps it.
struct OpenedData {
  std::unique_ptr<storage::DataDirectory> directory;
  std::unique_ptr<storage::Wal> wal;
  node::StoredLog stored;
  paxos::Cluster cluster;  // The cluster that this server belongs to.
  StartFindings findings;
  bool is_sole_voter = false;
};

}  // namespace quorate::host
