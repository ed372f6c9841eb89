#pragma once

// The damage history of one incarnation's disk, which the invariant checkers and the nemesis need to know.

#include <array>
#include <optional>

#include "replicated_log/raft/common/types.hpp"
#include "simulation/sim/kernel/disk.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

struct Wear {
  std::optional<Disk> earlier = {};  // The image that Server::remember_disk() saved.
  bool was_damaged = false;          // The disk was damaged at some time, so acknowledged data may be missing.
  // Describes the damage that may still be in the files.
  struct Faults {
    bool is_damaged = false;            // A file is damaged, or a transient fault has made it look damaged.
    bool has_lost_bytes = false;        // Data was destroyed, and is not just unreadable for a while.
    bool has_blank = false;             // The damage may look like a write that never happened.
    bool has_damaged_identity = false;  // The identity file or the bootstrap record is damaged.
  };
  Faults faults = {};
  // An upper bound for the log's last entry before the damage. It is updated from find_reach() whenever the server
  // restarts during a repair.
  raft::LogId reach = {};
  bool is_in_doubt = false;  // The server may lack an entry or a vote that it has acknowledged.
  bool is_lost = false;      // The server will have to set its data aside and resync.
  bool is_copy = false;      // The disk was restored from an older copy, and lacks votes and entries (F-706).
  bool is_fresh = false;     // There is new damage that Server::watch_repair() has not seen yet.
  bool was_flipped = false;  // A bit was flipped in the memory of one of the server's processes.
  bool has_wrong_digest = false;
  bool was_stopped_cleanly = false;
  // A server periodically records its durable index outside the log, to detect lost entries later. These are the last
  // three recorded indexes, oldest first. After a crash, the loss of entries above marked[0] may go undetected.
  std::array<Index, 3> marked{};
};

}  // namespace quorate::sim
