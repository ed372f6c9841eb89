#pragma once

// The two small files with which a member goes on after an accepted loss (docs/internals/formats/data-directory.md).
// A damaged file counts as absent. Errors are the disk's, and unsupported for a newer version.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "paxos/cluster.hpp"
#include "raft/common/types.hpp"
#include "storage/disk.hpp"

namespace quorate::host {

// A member's decision to leave its cluster. The next start carries it out, and the file stays as a record.
struct Departure {
  paxos::ClusterId cluster;
  std::uint64_t incarnation = 0;  // The first half of the one that leaves.
  raft::LogId last{};             // Its last entry.
  NodeId follows{};               // The server whose data starts the successor; none: this one's does.
  WallTime time{};

  friend bool operator==(const Departure&, const Departure&) = default;
};
Result<void> write_departure(storage::Disk& disk, const std::string& directory, const Departure& departure);
Result<std::optional<Departure>> read_departure(storage::Disk& disk, const std::string& directory);
Result<void> remove_departure(storage::Disk& disk, const std::string& directory);

// What a waiting member knows and `quorate repair --accept-loss` cannot find in its log.
struct RepairPeers {
  std::vector<NodeId> voters;  // As listed.
  NodeId objector{};           // See Succession::Step.

  friend bool operator==(const RepairPeers&, const RepairPeers&) = default;
};
Result<void> write_repair_peers(storage::Disk& disk, const std::string& directory, const RepairPeers& peers);
Result<std::optional<RepairPeers>> read_repair_peers(storage::Disk& disk, const std::string& directory);

}  // namespace quorate::host
