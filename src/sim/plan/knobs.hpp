#pragma once

// What a run may be tuned with; odd values are drawn on purpose (F-002).

#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"
#include "base/prng.hpp"
#include "raft/common/types.hpp"

namespace quorate::sim {

inline constexpr unsigned weak_keys = 2;  // Registers behind the others.

enum class Scenario : std::uint8_t {
  none,
  files,      // F-507: reconfig is off, and a supervisor edits the server lines.
  imported,   // server 1 starts as the only voter, and the others are listed and empty.
  upgrade,    // F-207: every server starts in the release of the first feature level.
  bootstrap,  // empty servers run the bootstrap protocol, and each starts Raft as soon as it knows its cluster.
  restored,   // the same, and several of them hold a backup.
};

struct Knobs {
  unsigned servers = 3;   // Voters at the start.
  unsigned learners = 0;  // The same, without a vote.
  unsigned spares = 0;    // Empty machines that may be admitted.
  // F-003: healing leaves these out, by the bits of their places. They go on being cut off, killed and stopped; the
  // others, a majority, have to do without them.
  std::uint32_t outcasts = 0;
  // F-504: a removed server runs on until an operator clears its disk, who looks five times a second and does it at one
  // look of so many.
  std::uint64_t removed_looks = 10;
  unsigned clients = 6;
  unsigned keys = 8;
  unsigned weak_clients = 4;  // They read whatever their server has applied; a call a second each.
  std::int64_t requests_per_second = 100;
  unsigned reads_percent = 30;
  std::size_t padding = 60;  // A write's entry is about 100 bytes long with it.

  // The profile without any fault: what may only happen for one never does.
  bool is_calm = false;

  // Of the whole replica.
  unsigned client_loops = 2;         // Of a server.
  std::int64_t loop_lag_us = 2'000;  // Until a client loop, or the replica's, comes to what another one left for it.
  std::size_t mail_a_call = 8192;  // Answers and events that a client loop hands out before it looks at anything else.
  std::int32_t session_tick_ms = 200;
  unsigned users = 8;
  bool users_stay = false;      // Each knows one server alone, as who runs beside it does.
  bool sets_acls = false;       // They change who may do what, all the time.
  bool asks_for_leases = true;  // Some of them choose reads that may rest on the leader's lease.
  Scenario scenario = Scenario::none;
  bool allows_single_voter = false;  // standaloneEnabled=false
  std::size_t tree_bytes_max = 0;    // F-208: what would make the tree larger is refused; 0: nothing.

  bool has_keeper_extensions = false;  // keeperExtensions=true on every server, and users send those requests.
  bool has_old_server = false;         // With them: server 1 lacks their feature level until it is upgraded.

  raft::Timing timing;
  Term first_term{};  // F-405: founders begin there, as if they had been at it for ages.
  raft::Limits limits;
  bool has_leases = false;
  // what all servers have; or each start draws of that what it has.
  bool has_pre_vote = true;
  bool has_check_quorum = true;
  bool has_stickiness = true;
  bool mixes_switches = false;
  bool mixes_priorities = false;  // Some servers leave it to others to lead.
  raft::LeaseBound lease;
  std::int64_t tick_us = 10'000;  // No timer of a process is shorter.

  std::uint64_t segment_bytes = 128U << 10;
  std::size_t recycled_segments = 24;
  std::uint64_t snapshot_entries = 500;
  std::size_t snapshot_items = 8;  // Walked at a time, while entries are applied in between.
  std::size_t snapshot_part_bytes = 64U << 10;
  std::uint64_t fatal_per_mille = 0;  // Of starts, snapshots and installations: the process dies in the midst of it.
  bool tears_writes = false;          // A process ends between a write and its sync, if it is writing.
  // For tests of the judges: each start finds an empty disk, and nobody is told (F-311).
  bool forgets_everything = false;
  // What the search of a history may take. Undecided, the log's order is tried, and then it is searched again with more
  // (I-503).
  std::uint64_t search_steps = 500'000;
  std::uint64_t second_search_steps = 50'000'000;
  // A flush takes between these.
  std::int64_t flush_min_us = 100;
  std::int64_t flush_max_us = 400;

  // Who was away for a moment needs a snapshot then.
  void shorten_logs() {
    segment_bytes = 16U << 10;
    recycled_segments = 1;
    snapshot_entries = 10;
    limits.tail_entries_max = 10;
  }
  [[nodiscard]] bool runs_bootstrap() const { return scenario >= Scenario::bootstrap; }
  [[nodiscard]] bool is_outcast(NodeId id) const { return ((outcasts >> (raw(id) - 1)) & 1U) != 0; }
  // I-402: what a request may take where all is well: ten round trips and flushes, and a heartbeat.
  [[nodiscard]] std::int64_t answer_max_us() const {
    constexpr std::int64_t round_trip_us = 2'000;
    return 10 * (round_trip_us + flush_max_us) + timing.heartbeat_us;
  }
};

// As nobody would set them (F-002).
void draw_odd_knobs(Prng& prng, Knobs& knobs);
// So low that queues meet them (I-406).
void draw_limits(std::uint64_t seed, raft::Limits& limits);
// With leases: no margin that would hide an error. Many clients that mostly read, at whoever they read from before, and
// not so often that all of them wait already when a machine stands still: who asks it late in its pause must not read
// what was true before.
void draw_lease_knobs(Prng& prng, Knobs& knobs);
// Of the whole replica. By chance of their own, so that a seed has the same faults for both programs.
// `has_users`: the program is `replica`.
void draw_loops(std::uint64_t seed, bool has_users, Knobs& knobs);
// Now and then terms are about to outgrow 31 or 32 bits, or to come near the highest that newcomers believe (F-405,
//
void draw_first_term(std::uint64_t seed, Knobs& knobs);

}  // namespace quorate::sim
