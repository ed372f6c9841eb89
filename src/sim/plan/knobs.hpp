#pragma once

// The settings of a simulated run. Unusual values are drawn on purpose (F-002).

#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"
#include "base/prng.hpp"
#include "raft/common/types.hpp"

namespace quorate::sim {

inline constexpr unsigned weak_keys = 2;  // The number of extra registers for the weak clients, after the normal keys.

enum class Scenario : std::uint8_t {
  none,
  files,      // F-507: reconfig is off, and a supervisor edits the server lines.
  imported,   // server 1 starts as the only voter, and the others are listed and empty.
  upgrade,    // F-207: every server starts in the release of the first feature level.
  bootstrap,  // empty servers run the bootstrap protocol, and each starts Raft as soon as it knows its cluster.
  restored,   // like `bootstrap`, but several servers hold a backup.
};

struct Knobs {
  unsigned servers = 3;   // Voters at the start.
  unsigned learners = 0;  // Non-voting members at the start.
  unsigned spares = 0;    // Empty machines that may be admitted.
  // F-003: a bit mask of the servers that stay faulty after healing, where bit 0 is server 1. They keep being cut off,
  // killed and paused, and the remaining majority has to work without them.
  std::uint32_t outcasts = 0;
  // F-504: a removed server keeps running until an operator wipes its disk. The operator checks five times a second,
  // and each time wipes it with a probability of 1 / `removed_looks`.
  std::uint64_t removed_looks = 10;
  unsigned clients = 6;
  unsigned keys = 8;
  unsigned weak_clients = 4;  // Clients that accept stale reads from their server. Each makes one call a second.
  std::int64_t requests_per_second = 100;
  unsigned reads_percent = 30;
  std::size_t padding = 60;  // Bytes added to each write. The default makes an entry about 100 bytes long.

  // The run has no faults, so anything that only a fault could justify is a violation.
  bool is_calm = false;

  // The following settings apply to the programs that run the whole replica.
  unsigned client_loops = 2;         // Per server.
  std::int64_t loop_lag_us = 2'000;  // The longest delay of a message between two loops of one server.
  std::size_t mail_a_call = 8192;    // The most replies and events that a client loop delivers in one batch.
  std::int32_t session_tick_ms = 200;
  unsigned users = 8;
  bool users_stay = false;      // Each client knows only one server, as a co-located client would.
  bool sets_acls = false;       // The clients change ACLs constantly.
  bool asks_for_leases = true;  // Some clients ask for reads that may rely on the leader's lease.
  Scenario scenario = Scenario::none;
  bool allows_single_voter = false;  // standaloneEnabled=false
  std::size_t tree_bytes_max = 0;    // F-208: writes that would grow the tree beyond this are refused. 0 is no limit.

  bool has_keeper_extensions = false;  // keeperExtensions=true on every server, and users send those requests.
  bool has_old_server = false;         // Server 1 lacks the feature level of those extensions until it is upgraded.

  raft::Timing timing;
  Term first_term{};  // F-405: the initial members start in this term, as if the cluster were very old.
  raft::Limits limits;
  bool has_leases = false;
  // these three switches apply to all servers. With `mixes_switches`, each start turns some off at random.
  bool has_pre_vote = true;
  bool has_check_quorum = true;
  bool has_stickiness = true;
  bool mixes_switches = false;
  bool mixes_priorities = false;  // Some servers have a lower election priority.
  raft::LeaseBound lease;
  std::int64_t tick_us = 10'000;  // The shortest timer of a process.

  std::uint64_t segment_bytes = 128U << 10;
  std::size_t recycled_segments = 24;
  std::uint64_t snapshot_entries = 500;
  std::size_t snapshot_items = 8;  // Items written to a snapshot per turn. Entries are applied between the turns.
  std::size_t snapshot_part_bytes = 64U << 10;
  std::uint64_t fatal_per_mille = 0;  // The share of starts, snapshots and installations in which the process dies.
  bool tears_writes = false;          // A crash during a flush always comes between the write and its sync.
  // Each start finds an empty disk, and the invariant checkers are not told (F-311). This tests the checkers.
  bool forgets_everything = false;
  // The step budgets for checking a history (I-503). If the first search is undecided, the order of the log is tried.
  // If that fails too, a second search runs with the larger budget.
  std::uint64_t search_steps = 500'000;
  std::uint64_t second_search_steps = 50'000'000;
  // The range of a flush's duration.
  std::int64_t flush_min_us = 100;
  std::int64_t flush_max_us = 400;

  // Makes the logs so short that a follower needs a snapshot after even a brief absence.
  void shorten_logs() {
    segment_bytes = 16U << 10;
    recycled_segments = 1;
    snapshot_entries = 10;
    limits.tail_entries_max = 10;
  }
  [[nodiscard]] bool runs_bootstrap() const { return scenario >= Scenario::bootstrap; }
  [[nodiscard]] bool is_outcast(NodeId id) const { return ((outcasts >> (raw(id) - 1)) & 1U) != 0; }
  // I-402: a request to a healthy cluster may take ten round trips and flushes, plus one heartbeat interval.
  [[nodiscard]] std::int64_t answer_max_us() const {
    constexpr std::int64_t round_trip_us = 2'000;
    return 10 * (round_trip_us + flush_max_us) + timing.heartbeat_us;
  }
};

// Draws extreme settings that no operator would choose (F-002).
void draw_odd_knobs(Prng& prng, Knobs& knobs);
// Draws limits that are so low that the queues reach them (I-406).
void draw_limits(std::uint64_t seed, raft::Limits& limits);
// Turns leases on, with no safety margin that could hide a bug. Many clients mostly read, and each keeps asking the
// same server. Their rate is low enough that some are still free to send a read late in a server's pause. Such a read
// must not return stale data.
void draw_lease_knobs(Prng& prng, Knobs& knobs);
// Draws the settings that concern the whole replica. It has its own random generator, so that a seed has the same
// faults in `registers` and `replica`. `has_users` is true for the program `replica`.
void draw_loops(std::uint64_t seed, bool has_users, Knobs& knobs);
// Makes some runs begin with a term just below 2^31, 2^32 or 2^47. The last is near the highest term that a new server
// accepts (F-405, R-216).
void draw_first_term(std::uint64_t seed, Knobs& knobs);

}  // namespace quorate::sim
