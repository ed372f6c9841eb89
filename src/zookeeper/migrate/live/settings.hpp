#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "zookeeper/migrate/live/ensemble.hpp"

namespace quorate::migrate {

// The settings with which Quorate's leader follows ZooKeeper.
struct FollowSettings {
  // ZooKeeper's servers according to the migration.source file. The configuration that ZooKeeper's leader sends takes
  // precedence.
  Ensemble ensemble;
  std::int64_t tick_ms = 2000;
  std::int64_t sync_limit_ms = 10'000;
  std::size_t tree_bytes_max = 0;  // The memory limit for the copied tree, or 0 for no limit.
  std::string cluster_id = {};     // Quorate's cluster id, as text.
  std::uint64_t hash_secret = 0;   // The hash key for the tree that is built from ZooKeeper's next snapshot.
};

}  // namespace quorate::migrate
