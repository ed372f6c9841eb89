#pragma once

// Converts ZooKeeper's loaded state into Quorate's.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/data_tree.hpp"
#include "zookeeper/migrate/loader.hpp"
#include "zookeeper/tree/snapshot.hpp"

namespace quorate::migrate {

// Does what ZooKeeper does after loading (removes the ephemerals of ended sessions and recounts quotas), and checks
// what Quorate requires of a tree. Errors: corrupt; refused for data that Quorate cannot hold.
Result<void> normalize(Loaded& loaded, const LoadOptions& options);

// Returns the zxid from which Quorate continues after the import: the start of an epoch that ZooKeeper has not used.
[[nodiscard]] Zxid zxid_base_after(const Loaded& loaded, std::uint32_t accepted_epoch);

struct Conversion {
  Zxid zxid{};  // The zxid of the resulting state. It is above every zxid in the tree.
  WallTime time{};
  std::uint64_t hash_secret = 0;
  NodeId server{};  // The server that owns the imported sessions until their clients reconnect.
};
// Converts a tree that has passed normalize() into Quorate snapshot items, and calls `take` with each item until it
// returns false.
void convert(const DataTree& tree, const Conversion& conversion,
             const std::function<bool(const tree::SnapshotItem&)>& take);

// A path or other text from ZooKeeper's files, shortened and without control characters, for a message.
[[nodiscard]] std::string printable(std::string_view text);

}  // namespace quorate::migrate
