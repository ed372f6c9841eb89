#pragma once

// What may happen to a machine's files: to any block of any of them (F-304, F-305, F-707).

#include <cstdint>
#include <string>
#include <string_view>

#include "base/prng.hpp"
#include "sim/kernel/disk.hpp"

namespace quorate::sim {

enum class Damage : std::uint8_t {
  bit,      // F-304: one is flipped.
  garbage,  // F-304: a sector is neither old nor new.
  sector,   // F-304: some cannot be read any more.
  block,    // F-305: one has the contents of another one.
  zeros,    // F-305: some blocks, or all from one on, read as zeros.
  stale,    // F-305: one is as it was on the earlier disk, because the write was lost.
  length,   // F-707: a file is cut short.
  file,     // F-707: one is gone.
};
inline constexpr std::uint64_t damage_kinds = 8;

// Whether a process that has the file open can meet it.
[[nodiscard]] inline bool may_strike_open_file(Damage how) {
  return how <= Damage::zeros;
}

// Attachments count as parts of their snapshots.
[[nodiscard]] bool is_log_or_snapshot(std::string_view path);

// Returns a segment as it would be if it had been filled with zeros when it was recycled.
[[nodiscard]] std::string without_old_sectors(std::string file);

struct DamageDone {
  std::string path;
  std::string words;          // Empty: there was nothing to damage.
  bool leaves_blank = false;  // It may look like a write that never happened.
};
// `earlier` is the same disk some time ago, or null.
[[nodiscard]] DamageDone damage_file(Disk& disk, const Disk* earlier, Damage how, Prng& prng);

}  // namespace quorate::sim
