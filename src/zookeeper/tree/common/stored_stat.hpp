#pragma once

#include <cstdint>

namespace quorate::tree {

// A znode's stat as ZooKeeper stores it: StatPersisted (zookeeper-files.md 1).
struct StoredStat {
  std::int64_t czxid = 0;
  std::int64_t mzxid = 0;
  std::int64_t ctime = 0;
  std::int64_t mtime = 0;
  std::int32_t version = 0;
  std::int32_t cversion = 0;  // Counts creations of children only.
  std::int32_t aversion = 0;
  std::int64_t owner = 0;
  std::int64_t pzxid = 0;

  friend bool operator==(const StoredStat&, const StoredStat&) = default;
};

}  // namespace quorate::tree
