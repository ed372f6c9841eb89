#pragma once

// What stands around everything that a simulated machine runs, and what is counted there.

#include <array>
#include <cstdint>
#include <variant>

#include "base/prng.hpp"
#include "raft/common/messages.hpp"
#include "sim/checkers/judges.hpp"
#include "sim/cluster/network.hpp"
#include "sim/cluster/trace.hpp"
#include "sim/kernel/scheduler.hpp"
#include "sim/plan/knobs.hpp"

namespace quorate::sim {

// A run's chance for one purpose.
[[nodiscard]] inline Prng fork(std::uint64_t seed, std::uint64_t purpose) {
  return Prng(seed * 1'000'003 + purpose);
}

struct Surroundings {
  Scheduler& scheduler;
  Network& network;
  Judges& judges;
  Trace& trace;
  const Knobs& knobs;
};

// Rare states that a campaign must have reached (I-505), and what a run was like.
struct Counters {
  std::uint64_t starts = 0;
  std::uint64_t refused_starts = 0;      // Damage that only peers can mend.
  std::uint64_t resyncs = 0;             // Starts that set the data aside, and began anew.
  std::uint64_t cuts = 0;                // Starts that went on with a part of a damaged log.
  std::uint64_t leaderless_repairs = 0;
  std::uint64_t scrubbed = 0;            // Damaged files that a running server replaced.
  std::uint64_t healed_states = 0;
  std::uint64_t clean_stops = 0;
  std::uint64_t bootstraps = 0;  // Starts that found their cluster by the bootstrap protocol.
  std::uint64_t torn_tails = 0;
  std::uint64_t flushes = 0;
  std::uint64_t torn_flushes = 0;  // The process ended inside of one.
  std::uint64_t failed_disks = 0;
  std::uint64_t full_disks = 0;
  std::uint64_t snapshots_taken = 0;
  std::uint64_t snapshots_installed = 0;
  std::uint64_t log_reads = 0;
  std::uint64_t cut_short = 0;             // Starts, snapshots and installations in which the process died.
  std::uint64_t cut_short_recoveries = 0;  // Of those, the starts (F-206).
  std::uint64_t changes_done = 0;
  std::uint64_t changes_failed = 0;
  std::uint64_t refused_reads = 0;
  std::uint64_t reads_by_lease = 0;  // Without a round.
  std::uint64_t refused_proposals = 0;
  std::uint64_t refused_for_memory = 0;    // Writes that the tree had no room for (F-208).
  std::uint64_t deposed_full = 0;          // Leaders whose window to somebody was full when they were deposed.
  std::uint64_t superseded_snapshots = 0;  // Another one came before the first had arrived whole.
  std::uint64_t early_reads = 0;           // Of a leader that had not committed an entry of its own yet.
  // Messages of the core, by who took them and by their kind.
  std::array<std::array<std::uint64_t, std::variant_size_v<raft::Message>>, 3> messages{};
  std::uint64_t raised_levels = 0;
  std::uint64_t foreign_messages = 0;   // Of an incarnation that is not the member.
  std::uint64_t last_witnesses = 0;     // It ended, for the others had lost what is committed here.
  std::uint64_t refused_strangers = 0;  // Messages of another cluster.
  std::uint64_t deep_truncations = 0;   // Of entries in an earlier segment of the log than the newest one.
  // Of the membership policy. A round is one call of node::MembershipManager::manage().
  std::array<std::uint64_t, 5> membership_changes{};  // Accepted ones, by MembershipManager::Change::Kind.
  std::uint64_t running_members_retired = 0;
  std::uint64_t resets = 0;
  std::uint64_t reloads = 0;
  std::uint64_t relocated_rounds = 0;
  std::uint64_t logged_address_rounds = 0;  // A member is reached at its logged address, and listed at another.
  std::uint64_t forming_rounds = 0;
  std::uint64_t held_level_rounds = 0;  // The leader supports a useful feature level that is not in force.
  std::uint64_t eviction_rounds = 0;    // Clients are disconnected because the disk is full.
};

}  // namespace quorate::sim
