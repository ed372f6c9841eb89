// The names under which faults and programs appear in reports and traces.

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {
namespace {

using Kind = Fault::Kind;

struct Name {
  Kind kind{};
  std::string_view name;
};
constexpr std::array names{
    Name{Kind::loss, "loss"},
    Name{Kind::delay, "delay"},
    Name{Kind::tail, "tail"},
    Name{Kind::repeat, "repeat"},
    Name{Kind::reorder, "reorder"},
    Name{Kind::garble, "garble"},
    Name{Kind::isolate, "isolate"},
    Name{Kind::split, "split"},
    Name{Kind::bridge, "bridge"},
    Name{Kind::ring, "ring"},
    Name{Kind::deaf, "deaf"},
    Name{Kind::mute, "mute"},
    Name{Kind::flap, "flap"},
    Name{Kind::lag, "lag"},
    Name{Kind::half_open, "half_open"},
    Name{Kind::thin, "thin"},
    Name{Kind::narrow, "narrow"},
    Name{Kind::nameless, "nameless"},
    Name{Kind::slow_names, "slow_names"},
    Name{Kind::moved, "moved"},
    Name{Kind::kill, "kill"},
    Name{Kind::power, "power"},
    Name{Kind::power_all, "power_all"},
    Name{Kind::pause, "pause"},
    Name{Kind::storm, "storm"},
    Name{Kind::starve, "starve"},
    Name{Kind::freeze, "freeze"},
    Name{Kind::slow_disk, "slow_disk"},
    Name{Kind::hung_disk, "hung_disk"},
    Name{Kind::bad_disk, "bad_disk"},
    Name{Kind::dead_disk, "dead_disk"},
    Name{Kind::full_disk, "full_disk"},
    Name{Kind::read_only, "read_only"},
    Name{Kind::rot, "rot"},
    Name{Kind::zeros, "zeros"},
    Name{Kind::scatter, "scatter"},
    Name{Kind::flip, "flip"},
    Name{Kind::misplace, "misplace"},
    Name{Kind::unlink, "unlink"},
    Name{Kind::wipe, "wipe"},
    Name{Kind::bad_call, "bad_call"},
    Name{Kind::bad_reads, "bad_reads"},
    Name{Kind::late_mount, "late_mount"},
    Name{Kind::wall_jump, "wall_jump"},
    Name{Kind::drift, "drift"},
    Name{Kind::strobe, "strobe"},
    Name{Kind::members, "members"},
    Name{Kind::lose_joiner, "lose_joiner"},
    Name{Kind::transfer, "transfer"},
    Name{Kind::snapshot, "snapshot"},
    Name{Kind::crowded, "crowded"},
    Name{Kind::upgrade, "upgrade"},
    Name{Kind::ruin, "ruin"},
    Name{Kind::relapse, "relapse"},
    Name{Kind::star, "star"},
    Name{Kind::unreadable, "unreadable"},
    Name{Kind::stray, "stray"},
    Name{Kind::poor_road, "poor_road"},
    Name{Kind::gaps, "gaps"},
    Name{Kind::long_road, "long_road"},
    Name{Kind::rivals, "rivals"},
    Name{Kind::uneven, "uneven"},
    Name{Kind::stale, "stale"},
    Name{Kind::copy, "copy"},
    Name{Kind::put_back, "put_back"},
    Name{Kind::vanish, "vanish"},
    Name{Kind::overtaken, "overtaken"},
    Name{Kind::late_word, "late_word"},
    Name{Kind::late_mail, "late_mail"},
    Name{Kind::amid_change, "amid_change"},
    Name{Kind::insist, "insist"},
    Name{Kind::found, "found"},
    Name{Kind::restore, "restore"},
    Name{Kind::twin, "twin"},
    Name{Kind::clone, "clone"},
    Name{Kind::edit_files, "edit_files"},
    Name{Kind::roll_empty, "roll_empty"},
    Name{Kind::relocate, "relocate"},
    Name{Kind::regroup, "regroup"},
    Name{Kind::grow_old, "grow_old"},
    Name{Kind::move_disks, "move_disks"},
    Name{Kind::restart_all, "restart_all"},
    Name{Kind::outage, "outage"},
    Name{Kind::mistype, "mistype"},
    Name{Kind::resize, "resize"},
    Name{Kind::rehost, "rehost"},
    Name{Kind::revoke, "revoke"},
    Name{Kind::rehearse, "rehearse"},
    Name{Kind::run_low, "run_low"},
};

}  // namespace

std::string_view name_of(Kind kind) {
  return std::ranges::find(names, kind, &Name::kind)->name;
}

std::string_view name_of(ProgramKind program) {
  switch (program) {
    case ProgramKind::registers:
      return "registers";
    case ProgramKind::replica:
      return "replica";
    case ProgramKind::founding:
      return "founding";
    case ProgramKind::recipes:
      return "recipes";
    case ProgramKind::recovery:
      return "recovery";
    case ProgramKind::migration:
      return "migration";
    case ProgramKind::history:
      return "history";
  }
  return "?";
}

std::string describe(const Fault& fault) {
  std::string text =
      fmt::format("{} at {} ms for {} ms, server", name_of(fault.kind), fault.at_us / 1000, fault.for_us / 1000);
  if (fault.kind != Kind::split && fault.kind != Kind::ruin) {
    return text + fmt::format(" {}, amount {}", raw(fault.server), fault.amount);
  }
  text += 's';
  for (auto id = 1, bits = static_cast<int>(fault.amount); bits != 0; ++id, bits >>= 1) {
    text += (bits & 1) != 0 ? fmt::format(" {}", id) : "";
  }
  return text;
}

}  // namespace quorate::sim
