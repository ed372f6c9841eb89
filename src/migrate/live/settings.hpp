#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "migrate/live/ensemble.hpp"

namespace quorate::migrate {

// The settings with which Quorate's leader follows ZooKeeper.
struct FollowSettings {
  Ensemble ensemble;  // From the migration.source file. The configuration sent by ZooKeeper's leader overrides it.
  std::int64_t tick_ms = 2000;
  std::int64_t sync_limit_ms = 10'000;
  std::size_t tree_bytes_max = 0;  // 0: no limit.
  std::string cluster_id = {};     // Quorate's cluster id, as text.
  std::uint64_t hash_secret = 0;   // The hash secret for the next copy's tree.
};

}  // namespace quorate::migrate
