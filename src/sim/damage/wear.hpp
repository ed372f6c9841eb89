#pragma once

// What has happened to the disk of one incarnation, as far as the judges and the nemesis have to know.

#include <array>
#include <optional>

#include "base/ids.hpp"
#include "raft/common/types.hpp"
#include "sim/kernel/disk.hpp"

namespace quorate::sim {

struct Wear {
  std::optional<Disk> earlier = {};  // As it was when it was remembered.
  bool was_damaged = false;          // Once, so it may lack something that an earlier process acknowledged.
  // Of the damage that its files may still have.
  struct Faults {
    bool is_damaged = false;            // Or has seemed so.
    bool has_lost_bytes = false;        // Unlike after a fault that passes.
    bool has_blank = false;             // It may look like a write that never happened.
    bool has_damaged_identity = false;  // Or bootstrap record.
  };
  Faults faults = {};
  // How far its log may have gone, by the true bytes at the starts of its present repair. See find_reach().
  raft::LogId reach = {};
  bool is_in_doubt = false;  // It may lack something that it has promised.
  bool is_lost = false;      // It will have to set its data aside.
  bool is_copy = false;      // It was put back, and has forgotten votes and entries (F-706).
  bool is_fresh = false;     // The process has not been told of the latest damage.
  bool was_flipped = false;  // A bit in the memory of one of its processes.
  bool has_wrong_digest = false;
  bool was_stopped_cleanly = false;
  // How far the log was durable at the last three marks, oldest first. Blank damage behind the oldest one, followed by
  // a crash, is the window that R-124 leaves open.
  std::array<Index, 3> marked{};
};

}  // namespace quorate::sim
