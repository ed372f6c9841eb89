#pragma once

// Links to ZooKeeper, each on a thread of its own, so that one is read at full speed whatever the main loop does
// (M-106). A snapshot is turned into a tree on a second thread, while the first goes on answering the leader.

#include <cstddef>
#include <memory>

#include "migrate/live/link.hpp"
#include "server/config/migration_config.hpp"
#include "server/process/worker.hpp"

namespace quorate::server {

struct LinkLimits {
  std::size_t snapshot_bytes_max = 0;
  bool has_353_ttls = false;
};

// A link wakes `inbox` when it has news, and must not outlive that. Closing it never waits for its threads.
[[nodiscard]] migrate::LinkOpener link_opener(std::shared_ptr<const MigrationConfig> config, LinkLimits limits,
                                              Inbox& inbox);

}  // namespace quorate::server
