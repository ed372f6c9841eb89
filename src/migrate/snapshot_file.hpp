#pragma once

// ZooKeeper's snapshot format (zookeeper-files.md 3), in both directions.

#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "migrate/data_tree.hpp"
#include "tree/snapshot.hpp"

namespace quorate::migrate {

// What ZooKeeper computed as the tree digest after the transaction `zxid`.
struct RecordedDigest {
  std::int64_t zxid = 0;
  std::uint64_t digest = 0;
};
using wire::digest_version;

// Loads the uncompressed `bytes` of a snapshot into the empty `tree`, which views them, and returns the digest if the
// file has one. Errors: corrupt, with the offset; the tree is then unusable.
Result<std::optional<RecordedDigest>> read_snapshot(ByteView bytes, DataTree& tree);

// The same for the sessions, ACLs and znodes alone, as a leader sends them (zookeeper-files.md 7.5).
Result<void> read_snapshot_stream(ByteView bytes, DataTree& tree);

// Whether write_snapshot() wrote these uncompressed bytes, and not ZooKeeper.
[[nodiscard]] bool is_export(ByteView bytes);

// Writes the state that `items`, all those of one Quorate snapshot, describe. `write` gets the file piece by piece, and
// its first error ends the call.
Result<void> write_snapshot(std::span<const tree::SnapshotItem> items,
                            const std::function<Result<void>(ByteView)>& write);

}  // namespace quorate::migrate
