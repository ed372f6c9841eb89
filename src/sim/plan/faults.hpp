#pragma once

// Faults as data (F-xxx): a run's plan is a list of them, drawn from its seed before it begins. So a failing run can be
// made smaller by leaving some out, and written down.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/prng.hpp"
#include "sim/plan/knobs.hpp"

namespace quorate::sim {

struct Fault {
  enum class Kind : std::uint8_t {
    // The whole network, for a while.
    loss,     // F-101: `amount` of a thousand messages.
    vanish,   // F-101: the same, and no link breaks.
    delay,    // F-102: up to `amount` us for each.
    tail,     // F-102: one in twenty takes up to `amount` us.
    repeat,   // F-103: `amount` of a thousand, up to seconds later.
    reorder,  // F-104.
    garble,   // F-109: `amount` of a thousand messages arrive damaged.
    stray,    // F-111: `amount` of a thousand come from another cluster as well.
    // Links, for a while.
    isolate,     // F-105: one server.
    split,       // F-105: the servers whose bits are set in `amount`, against the others.
    bridge,      // F-105: two halves that only `server` sees both of.
    ring,        // F-105: everybody sees its neighbours only.
    star,        // F-105: everybody sees only `server`.
    deaf,        // F-106: it hears nothing.
    mute,        // F-106: nobody hears it.
    flap,        // F-107: cut off and back every `amount` us.
    lag,         // F-108: everything to and from it takes `amount` us longer.
    thin,        // F-108: only what is small gets through to and from it.
    narrow,      // F-108: what is large takes `amount` us each to and from it.
    nameless,    // F-112: it finds nobody by name; the links that it has go on.
    slow_names,  // F-112: whoever looks for another one waits `amount` us for its address.
    moved,       // F-112: it gets another address; the others are told the old one for `amount` us.
    half_open,   // F-110: cut off, and for a while nobody notices.
    poor_road,   // F-101: `amount` of a thousand from it to one neighbour.
    gaps,        // F-101: all that it sends to one neighbour for `amount` us, again and again.
    overtaken,   // F-104: entries on their way to it take `amount` us longer, and all the rest overtakes them.
    late_word,   // F-103: what it says arrives `amount` us later: in other terms, or lives.
    late_mail,   // F-103: what it is told does.
    long_road,   // F-102: `amount` us on average from it to one neighbour.
    // Processes.
    kill,       // F-201: down for a while.
    power,      // F-202, F-302: the same, and what was not synced is lost, or not.
    power_all,  // F-203.
    pause,      // F-204.
    storm,      // F-206: it starts and dies again, every `amount` us.
    starve,     // F-205: it stands still again and again, for up to `amount` us.
    uneven,     // F-205: it runs at `amount` per cent of its speed, and may be held up between any two acts.
    crowded,    // F-208: it has no descriptor for another client.
    upgrade,    // F-207: it is replaced by the version that knows feature level `amount`.
    // Disks.
    slow_disk,   // F-308: `amount` us longer a flush.
    hung_disk,   // F-308: what is written there never ends, until somebody switches the machine off and on.
    bad_disk,    // F-306: an operation fails once; the process stops.
    dead_disk,   // F-306: each sync fails, whoever is started there.
    full_disk,   // F-307: for a while, but for `amount` bytes.
    read_only,   // F-309: nothing can be changed, for a while.
    rot,         // F-304: a bit or a sector of a server's files.
    zeros,       // F-305: blocks of them read as zeros.
    scatter,     // F-004: all servers stop, and each finds some damage.
    flip,        // F-312: a bit in its memory; `amount` 1: in its digest.
    unreadable,  // F-304: sectors of them that cannot be read any more.
    misplace,    // F-305: a block of them is where another one belongs.
    stale,       // F-305: a block is as it was `amount` us ago.
    unlink,      // F-707: one of them is gone, or cut short.
    bad_call,    // F-313: on every disk, the call after the next `amount` / 4 fails.
    bad_reads,   // F-313: some files of some servers cannot be read, for a while.
    late_mount,  // F-313: some servers start before their log's volume is mounted.
    wipe,        // F-311: it comes back with an empty disk.
    relapse,     // F-706: all disks but that of `server` are as they were `amount` us ago. The end of a run.
    ruin,        // F-004: everybody is down, and the disks of those whose bits are set in `amount` are damaged.
    // Clocks.
    wall_jump,  // F-401: by `amount` ms.
    drift,      // F-402: `amount` ppm, for a while.
    freeze,     // F-403: it stands still, and so does its clock.
    strobe,     // F-404: the wall clock goes to and fro by `amount` ms.
    // Operators.
    members,      // F-501: a change, drawn with `amount`.
    rivals,       // F-506: two at once.
    amid_change,  // F-502: a change, and the cluster falls apart at one of its steps; drawn with `amount`.
    insist,       // a change, drawn with `amount`, that is asked for until somebody takes it.
    lose_joiner,  // F-505: who is catching up loses its disk.
    copy,         // F-706: a server is started with a copy of another one's directory.
    put_back,     // F-706: it is started with a copy of its own one, as that was `amount` us ago.
    clone,        // F-706: a copy of its directory runs beside it; `amount` is a CloneGreeter::Kind.
    twin,         // F-702: another machine uses its number, with a data directory of its own.
    edit_files,   // F-507: server lines change, drawn with `amount`; one server restarts every `for_us`.
    roll_empty,   // F-507: one server after the other comes back with an empty disk, every `for_us`.
    relocate,     // A reconfig changes its address, and it moves there.
    transfer,     // to somebody; `amount` 1: to this one, unless it leads.
    snapshot,     // F-503: now.
    found,        // F-704: it is told to found a cluster. Of founders alone.
    restore,      // its disk is replaced by backup number `amount`. Only in the bootstrap program.
  };

  Kind kind{};
  std::int64_t at_us = 0;
  std::int64_t for_us = 0;
  NodeId server{};  // 0: whoever leads then.
  std::int64_t amount = 0;

  friend bool operator==(const Fault&, const Fault&) = default;
};

[[nodiscard]] std::string_view name_of(Fault::Kind kind);
[[nodiscard]] std::string describe(const Fault& fault);

// What the servers of a run are.
enum class ProgramKind : std::uint8_t {
  registers,  // The core over a few registers.
  replica,    // The whole replica: data tree, sessions, watches, client loops.
  founding,   // What comes before a log: who the members of a new cluster are.
  recipes,    // The whole replica, used by the real client library and its recipes.
  history,    // The same with a journal on each server, and clients that read it, follow it and undo.
  migration,  // A cluster that follows the lab's Zab and takes over from it (lab/migration/).
};
[[nodiscard]] std::string_view name_of(ProgramKind program);

// A run before it begins.
struct Plan {
  std::uint64_t seed = 0;
  std::string profile;
  ProgramKind program = ProgramKind::registers;
  Knobs knobs;
  unsigned servers = 0;                 // As the user fixed it; 0: drawn.
  std::int64_t safety_us = 60'000'000;  // The phase with faults; then all is healed and has to converge (F-003).
  std::uint64_t steps_max = 0;          // Of that phase; 0: no bound.
  std::vector<Fault> faults;            // By time.
};

// What the user fixed; the seed draws the rest. A seed and these are the whole plan, so they are what replays a run.
struct PlanOptions {
  std::string profile = "swarm";
  ProgramKind program = ProgramKind::registers;
  unsigned servers = 0;         // 0: as the profile draws.
  std::int64_t seconds = 60;    // The faults are drawn for so long: another number draws others.
  std::int64_t until_us = 0;    // The phase with faults ends before that; 0: it does not. Faults that were drawn stay.
  std::uint64_t steps_max = 0;  // Of that phase; 0: no bound.
  std::optional<std::vector<std::size_t>> only_faults =
      {};  // Positions among all that are drawn; those beyond are ignored.
};

// Names, and what each is about.
struct ProfileInfo {
  std::string_view name;
  std::string_view about;
};
[[nodiscard]] const std::vector<ProfileInfo>& profiles();
// The profile is one of profiles(), or "all": each seed takes the next one.
[[nodiscard]] Plan make_plan(std::uint64_t seed, const PlanOptions& options);

// The plan with only these of its faults.
[[nodiscard]] Plan with_faults(const Plan& plan, const std::vector<std::size_t>& kept);

}  // namespace quorate::sim
