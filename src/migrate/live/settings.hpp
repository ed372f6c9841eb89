#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "migrate/live/ensemble.hpp"

namespace quorate::migrate {

// What the leader of a following cluster knows from its configuration.
struct FollowSettings {
  Ensemble ensemble;  // As the file of migration.source has it. ZooKeeper's leader has the last word.
  std::int64_t tick_ms = 2000;
  std::int64_t sync_limit_ms = 10'000;
  std::size_t tree_bytes_max = 0;  // 0: no limit.
  std::string cluster_id = {};     // Of Quorate's cluster, as text.
  std::uint64_t hash_secret = 0;   // For the tree of the next copy.
};

}  // namespace quorate::migrate
