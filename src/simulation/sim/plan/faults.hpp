#pragma once

// One fault to inject (F-xxx). All faults of a run are drawn from its seed before it begins, so a failing run can be
// printed, and shrunk by leaving faults out. Most kinds affect `server` and last for `for_us`.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/plan/knobs.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

struct Fault {
  enum class Kind : std::uint8_t {
    // Temporary faults of the whole network.
    loss,     // F-101: `amount` per mille of the messages are lost.
    vanish,   // F-101: like `loss`, but silently, so no connection breaks.
    delay,    // F-102: each message takes up to `amount` us.
    tail,     // F-102: one message in twenty takes up to `amount` us.
    repeat,   // F-103: `amount` per mille of the messages arrive again, up to several seconds later.
    reorder,  // F-104: messages overtake each other.
    garble,   // F-109: `amount` per mille of the messages arrive corrupted.
    stray,    // F-111: servers of another cluster connect to the members.
    // Temporary faults of links.
    isolate,     // F-105: the server is cut off from all others.
    split,       // F-105: the servers whose bits are set in `amount` are cut off from the rest.
    bridge,      // F-105: the cluster splits into two halves, and only `server` reaches both.
    ring,        // F-105: each server reaches only its two neighbours in a ring.
    star,        // F-105: all other servers reach only `server`.
    deaf,        // F-106: all messages to the server are lost.
    mute,        // F-106: all messages from the server are lost.
    flap,        // F-107: the server is cut off and reconnected every `amount` us.
    lag,         // F-108: all messages to and from the server take `amount` us longer.
    thin,        // F-108: only small packets get through to and from the server.
    narrow,      // F-108: each large packet to or from the server takes `amount` us.
    nameless,    // F-112: the server's name lookups fail. Its open connections keep working.
    slow_names,  // F-112: every name lookup takes `amount` us.
    moved,       // F-112: the server gets a new address, but its name resolves to the old one for `amount` us.
    half_open,   // F-110: the server is cut off silently, so only timeouts detect the cut.
    poor_road,   // F-101: `amount` per mille of the messages from the server to one peer are lost.
    gaps,        // F-101: the link from the server to one peer is cut repeatedly, for `amount` us each time.
    overtaken,   // F-104: entries sent to the server take `amount` us longer, so other messages overtake them.
    late_word,   // F-103: messages from the server arrive `amount` us late, perhaps after an election or restart.
    late_mail,   // F-103: messages to the server arrive `amount` us late.
    long_road,   // F-102: messages from the server to one peer take `amount` us longer on average.
    // Processes.
    kill,       // F-201: the process is killed, and stays down for a while.
    power,      // F-202, F-302: the machine loses power, so unsynced data may be lost.
    power_all,  // F-203: all machines lose power.
    pause,      // F-204: the process is paused.
    storm,      // F-206: the process crashes and restarts every `amount` us.
    starve,     // F-205: the process is paused repeatedly, for up to `amount` us each time.
    uneven,     // F-205: the process runs at `amount` per cent of its speed, and may be paused between turns.
    crowded,    // F-208: the process has no file descriptor left for a new client.
    upgrade,    // F-207: the server restarts cleanly in this release. With `amount` 1, it goes back instead.
    // Disks.
    slow_disk,   // F-308: each flush takes `amount` us longer.
    hung_disk,   // F-308: no write completes until the machine is rebooted.
    bad_disk,    // F-306: one disk operation fails, which stops the process.
    dead_disk,   // F-306: every sync fails, even after a restart.
    full_disk,   // F-307: the disk has only `amount` free bytes for a while.
    read_only,   // F-309: the file system is read-only for a while.
    rot,         // F-304: a bit or a sector in one of the server's files is corrupted.
    zeros,       // F-305: some blocks of a file read as zeros.
    scatter,     // F-004: all servers stop, and random damage is spread over their disks.
    flip,        // F-312: a bit flips in the server's memory. If `amount` is 1, it affects the state's digest.
    unreadable,  // F-304: some sectors of a file become unreadable.
    misplace,    // F-305: a block of a file is overwritten with the contents of another block.
    stale,       // F-305: a block reverts to its contents of `amount` us ago.
    unlink,      // F-707: a file is deleted or truncated.
    bad_call,    // F-313: on every disk, `amount` / 4 more calls succeed, and then one fails.
    bad_reads,   // F-313: some files of some servers cannot be read, for a while.
    late_mount,  // F-313: some servers start before their log's volume is mounted.
    wipe,        // F-311: the server restarts with an empty disk.
    relapse,     // F-706: all disks except that of `server` are rolled back by `amount` us. This ends the run.
    ruin,        // F-004: all servers stop, and those whose bits are set in `amount` get heavy disk damage.
    // Clocks.
    wall_jump,  // F-401: the wall clock jumps by `amount` ms.
    drift,      // F-402: the clock drifts by `amount` ppm for a while.
    freeze,     // F-403: the machine is paused, and its clock stops too.
    strobe,     // F-404: the wall clock jumps back and forth by `amount` ms.
    // Actions of operators.
    members,      // F-501: a random membership change, with `amount` as its seed.
    rivals,       // F-506: two membership changes are requested at once.
    amid_change,  // F-502: like `members`, but a partition or crash interrupts the change at one of its steps.
    insist,       // like `members`, but the request is repeated until a leader accepts it.
    lose_joiner,  // F-505: a joining server loses its disk while it catches up.
    copy,         // F-706: the server starts with a copy of another server's data directory.
    put_back,     // F-706: the server starts with a copy of its own data directory from `amount` us ago.
    clone,        // F-706: a clone of the server runs at the same time. `amount` is a CloneGreeter::Kind.
    twin,         // F-702: another machine, with its own data directory, uses the server's id.
    edit_files,   // F-507: the server lines are edited, with `amount` as the seed. One server restarts every `for_us`.
    roll_empty,   // F-507: one server after the other comes back with an empty disk, every `for_us`.
    relocate,     // A reconfig changes the server's address, and the server moves there.
    regroup,      // the voters get other groups and weights, with `amount` as the seed.
    // leadership is transferred to the server. If that server already leads and `amount` is 0, the server with
    // the next id is the target instead.
    transfer,
    snapshot,  // F-503: the server takes a snapshot now.
    found,     // F-704: the server is forced to bootstrap a cluster. Only in the bootstrap program.
    restore,   // backup number `amount` replaces the server's disk. Only in the bootstrap program.
    // The tasks of the profile `routine`, each with `amount` as its seed.
    grow_old,     // The leadership changes about 256 times, and a sequence counter reaches its limit.
    move_disks,   // The directories of some members are copied to new disks.
    restart_all,  // All members are restarted.
    outage,       // The leader dies, and the others follow soon after the election.
    mistype,      // One member runs with too short an election timeout for a while.
    resize,       // Members are added and removed.
    rehost,       // All voters are replaced by new machines.
    revoke,       // A login is revoked while a member is away.
    rehearse,     // All members restart while a restore is rehearsed on another machine.
    run_low,      // Some members have little free space for a while.
  };

  Kind kind{};
  std::int64_t at_us = 0;
  std::int64_t for_us = 0;
  NodeId server{};  // 0 means the server that is the leader when the fault begins.
  std::int64_t amount = 0;

  friend bool operator==(const Fault&, const Fault&) = default;
};

[[nodiscard]] std::string_view name_of(Fault::Kind kind);
[[nodiscard]] std::string describe(const Fault& fault);

// The program that the simulated servers run.
enum class ProgramKind : std::uint8_t {
  registers,  // A trivial application of Raft, which stores a few registers.
  replica,    // The whole replica: data tree, sessions, watches, client loops.
  founding,   // The bootstrap protocol, which chooses the initial members of a new cluster.
  recipes,    // The whole replica, used by the real client library and its recipes.
  history,    // The whole replica with a journal. Clients read and follow the history, and undo changes.
  migration,  // A live migration from a simulated ZooKeeper ensemble (lab/migration/).
  recovery,   // An incident, and an operator who obeys `quorate doctor` (sim/incidents/).
};
[[nodiscard]] std::string_view name_of(ProgramKind program);

// The settings and faults of one run, which are fixed before it begins.
struct Plan {
  std::uint64_t seed = 0;
  std::string profile;
  ProgramKind program = ProgramKind::registers;
  Knobs knobs;
  unsigned servers = 0;  // The number of voters that the user asked for, or 0 for a random number.
  // The length of the fault phase. Afterwards the faults are healed, and the cluster must converge (F-003).
  std::int64_t safety_us = 60'000'000;
  std::uint64_t steps_max = 0;  // Limits the steps of the fault phase. 0 means no limit.
  std::vector<Fault> faults;    // Sorted by time.
};

// The user's choices for a run. The rest is drawn from the seed, so the seed and these options replay the run.
struct PlanOptions {
  std::string profile = "swarm";
  ProgramKind program = ProgramKind::registers;
  unsigned servers = 0;       // The number of voters, or 0 for a random number.
  std::int64_t seconds = 60;  // The time span for which faults are drawn. Changing it changes the faults.
  // If not 0, cuts the fault phase short at this time, without changing which faults are drawn.
  std::int64_t until_us = 0;
  std::uint64_t steps_max = 0;  // Limits the steps of the fault phase. 0 means no limit.
  // If set, only the drawn faults with these indexes are kept. Indexes out of range are ignored.
  std::optional<std::vector<std::size_t>> only_faults = {};
  bool may_have_groups = true;  // The library has no groups and weights.
  bool may_be_routine = true;   // The library has no simulated operator, so "all" leaves out the profile `routine`.
};

// The name and description of a fault profile.
struct ProfileInfo {
  std::string_view name;
  std::string_view about;
};
[[nodiscard]] const std::vector<ProfileInfo>& profiles();
// `options.profile` must be one of profiles(), or "all", with which successive seeds cycle through the profiles.
[[nodiscard]] Plan make_plan(std::uint64_t seed, const PlanOptions& options);

// Returns a copy of the plan that has only the faults at the indexes `kept`.
[[nodiscard]] Plan with_faults(const Plan& plan, const std::vector<std::size_t>& kept);

}  // namespace quorate::sim
