#pragma once

// Runs each connection to ZooKeeper's leader on its own thread, so that it is read at full speed even if the main loop
// is busy (M-106). A second thread builds the tree from a snapshot, while the first keeps answering the leader.

#include <cstddef>
#include <memory>

#include "programs/server/config/migration_config.hpp"
#include "programs/server/process/worker.hpp"
#include "zookeeper/migrate/live/link.hpp"

namespace quorate::server {

struct LinkLimits {
  std::size_t snapshot_bytes_max = 0;
  bool has_353_ttls = false;
};

// A link wakes `inbox` when it has something to report, so it must not outlive `inbox`. Closing a link never waits for
// its threads.
[[nodiscard]] migrate::LinkOpener link_opener(std::shared_ptr<const MigrationConfig> config, LinkLimits limits,
                                              Inbox& inbox);

}  // namespace quorate::server
