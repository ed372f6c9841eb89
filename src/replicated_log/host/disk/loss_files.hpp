#pragma once

// The small files that a member needs to continue after an accepted loss
// (docs/internals/formats/data-directory.md). A damaged file counts as absent. The functions fail with the disk's
// error, or with ErrorCode::unsupported for a file from a newer version.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/disk.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

// A member's decision to leave its cluster, as stored on disk. The member acts on it at its next start, and
// keeps the file as a record.
struct Departure {
  paxos::ClusterId cluster;
  std::uint64_t incarnation = 0;  // The high 64 bits of the leaving member's incarnation.
  raft::LogId last{};             // The leaving member's last entry.
  NodeId follows{};               // The server whose data starts the successor cluster, or NodeId{} for this server.
  WallTime time{};                // When the loss was accepted. It is 0 if the cluster starts anew from copies.

  friend bool operator==(const Departure&, const Departure&) = default;
};
Result<void> write_departure(storage::Disk& disk, const std::string& directory, const Departure& departure);
Result<std::optional<Departure>> read_departure(storage::Disk& disk, const std::string& directory);
Result<void> remove_departure(storage::Disk& disk, const std::string& directory);

// Information about the other servers that `quorate repair --accept-loss` needs and cannot find in the log. A member
// writes it to disk while its log awaits repair.
struct RepairPeers {
  std::vector<NodeId> voters;  // The voters in the server lines.
  NodeId objector{};           // A server, if any, that has reported that leaving could split the cluster in two.

  friend bool operator==(const RepairPeers&, const RepairPeers&) = default;
};
Result<void> write_repair_peers(storage::Disk& disk, const std::string& directory, const RepairPeers& peers);
Result<std::optional<RepairPeers>> read_repair_peers(storage::Disk& disk, const std::string& directory);

// What a restored directory was written from. With it, the directory can be compared with those of the old cluster.
struct Origin {
  std::uint64_t incarnation = 0;  // That of the restored directory. The file means nothing to a later one.
  formats::DataEnd end{};
};

Result<void> write_origin(storage::Disk& disk, const std::string& directory, const Origin& origin);
Result<std::optional<Origin>> read_origin(storage::Disk& disk, const std::string& directory);

}  // namespace quorate::host
