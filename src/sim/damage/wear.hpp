#pragma once

// The damage history of one incarnation's disk, which the invariant checkers and the nemesis need to know.

#include <array>
#include <optional>

#include "base/ids.hpp"
#include "raft/common/types.hpp"
#include "sim/kernel/disk.hpp"

namespace quorate::sim {

struct Wear {
  std::optional<Disk> earlier = {};  // The image that Server::remember_disk() saved.
  bool was_damaged = false;          // The disk was damaged at some time, so acknowledged data may be missing.
  // Describes the damage that may still be in the files.
  struct Faults {
    bool is_damaged = false;            // A file is damaged, or a transient fault has made it look damaged.
    bool has_lost_bytes = false;        // Data is really lost, which a transient fault alone does not cause.
    bool has_blank = false;             // The damage may look like a write that never happened.
    bool has_damaged_identity = false;  // The identity file or the bootstrap record is damaged.
  };
  Faults faults = {};
  // The highest entry that the log may have held. find_reach() computes it at each start during the current repair.
  raft::LogId reach = {};
  bool is_in_doubt = false;  // The server may lack an entry or a vote that it has acknowledged.
  bool is_lost = false;      // The server will have to set its data aside and resync.
  bool is_copy = false;      // The disk was restored from an older copy, and lacks votes and entries (F-706).
  bool is_fresh = false;     // There is new damage that Server::watch_repair() has not seen yet.
  bool was_flipped = false;  // A bit was flipped in the memory of one of the server's processes.
  bool has_wrong_digest = false;
  bool was_stopped_cleanly = false;
  // The durable index at each of the last three times that the server recorded its log's end, oldest first. After a
  // crash, the server need not notice if entries after the oldest of these were blanked.
  std::array<Index, 3> marked{};
};

}  // namespace quorate::sim
