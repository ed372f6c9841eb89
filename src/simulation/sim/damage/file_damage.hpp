#pragma once

// The kinds of damage that can hit any block of a machine's files (F-304, F-305, F-707).

#include <cstdint>
#include <string>
#include <string_view>

#include "simulation/sim/kernel/disk.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

enum class Damage : std::uint8_t {
  bit,      // F-304: one bit is flipped.
  garbage,  // F-304: a sector is filled with random bytes.
  sector,   // F-304: some sectors become unreadable.
  block,    // F-305: a block is overwritten with the contents of another block.
  zeros,    // F-305: a few blocks, or all blocks up to the end of the file, read as zeros.
  stale,    // F-305: a block reverts to older contents, as if a write had been lost.
  length,   // F-707: a file is cut short.
  file,     // F-707: a file is deleted.
};
inline constexpr std::uint64_t damage_kinds = 8;

// Returns whether this damage may be injected while a process has the file open.
[[nodiscard]] inline bool may_strike_open_file(Damage how) {
  return how <= Damage::zeros;
}

// Returns whether the path is a log segment, a snapshot, or a file attached to a snapshot.
[[nodiscard]] bool is_log_or_snapshot(std::string_view path);

// A recycled log segment still holds sectors from its previous use. This returns the contents with those sectors
// zeroed.
[[nodiscard]] std::string without_old_sectors(std::string file);

struct DamageDone {
  std::string path;
  std::string words;          // A description for the trace. It is empty if nothing was damaged.
  bool leaves_blank = false;  // The damage may look like a write that never happened.
};
// Damages a random file. `earlier` is an older image of the same disk, or null.
[[nodiscard]] DamageDone damage_file(Disk& disk, const Disk* earlier, Damage how, Prng& prng);

}  // namespace quorate::sim
