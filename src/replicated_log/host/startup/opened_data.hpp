#pragma once

#include <memory>

#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/log/wal.hpp"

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
