#pragma once

// Reads and writes ZooKeeper's snapshot format (zookeeper-files.md 3).

#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/data_tree.hpp"
#include "zookeeper/tree/snapshot.hpp"

namespace quorate::migrate {

// What ZooKeeper computed as the tree digest after the transaction `zxid`.
struct RecordedDigest {
  std::int64_t zxid = 0;
  std::uint64_t digest = 0;
};
using wire::digest_version;

// Loads an uncompressed snapshot into the empty `tree`, which then points into `bytes`. Returns the digest if the file
// has one. Errors: corrupt, with the offset. The tree is unusable after an error.
Result<std::optional<RecordedDigest>> read_snapshot(ByteView bytes, DataTree& tree);

// Loads a snapshot as a leader sends it, with only the sessions, ACLs and znodes (zookeeper-files.md 7.5).
Result<void> read_snapshot_stream(ByteView bytes, DataTree& tree);

// Whether write_snapshot() wrote these uncompressed bytes, and not ZooKeeper.
[[nodiscard]] bool is_export(ByteView bytes);

// Writes a ZooKeeper snapshot from all items of a Quorate snapshot. `write` gets the file piece by piece, and its first
// error ends the call.
Result<void> write_snapshot(std::span<const tree::SnapshotItem> items,
                            const std::function<Result<void>(ByteView)>& write);

}  // namespace quorate::migrate
