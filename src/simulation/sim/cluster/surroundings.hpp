#pragma once

// The objects that all simulated machines share, and the counters that each machine keeps.

#include <array>
#include <cstdint>
#include <variant>

#include "replicated_log/raft/common/messages.hpp"
#include "simulation/sim/checkers/judges.hpp"
#include "simulation/sim/cluster/network.hpp"
#include "simulation/sim/cluster/trace.hpp"
#include "simulation/sim/kernel/scheduler.hpp"
#include "simulation/sim/plan/knobs.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

// Derives a separate random generator for one purpose from the run's seed.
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

// The statistics of one machine, including the rare states that a campaign must reach (I-505).
struct Counters {
  std::uint64_t starts = 0;
  std::uint64_t refused_starts = 0;      // How often the server refused to start because of damage.
  std::uint64_t resyncs = 0;             // How often the server set its data aside to resync.
  std::uint64_t cuts = 0;                // How often the server started with only a part of a damaged log.
  std::uint64_t leaderless_repairs = 0;  // Log repairs that finished without a leader.
  std::uint64_t scrubbed = 0;            // Damaged files that a running server replaced.
  std::uint64_t healed_states = 0;       // Processes that detected a flipped bit in their state.
  std::uint64_t clean_stops = 0;
  std::uint64_t bootstraps = 0;  // How often the server found its cluster through the bootstrap protocol.
  std::uint64_t torn_tails = 0;
  std::uint64_t flushes = 0;
  std::uint64_t torn_flushes = 0;  // Flushes that a crash interrupted.
  std::uint64_t failed_disks = 0;
  std::uint64_t full_disks = 0;
  std::uint64_t snapshots_taken = 0;
  std::uint64_t snapshots_installed = 0;
  std::uint64_t log_reads = 0;
  std::uint64_t cut_short = 0;             // Crashes during startup, or while writing or installing a snapshot.
  std::uint64_t cut_short_recoveries = 0;  // Crashes during startup (F-206).
  std::uint64_t changes_done = 0;
  std::uint64_t changes_failed = 0;
  std::uint64_t refused_reads = 0;
  std::uint64_t reads_by_lease = 0;  // Reads that needed no heartbeat round.
  std::uint64_t refused_proposals = 0;
  std::uint64_t refused_for_memory = 0;  // Writes refused because the tree was at its size limit (F-208).
  std::uint64_t ended_ahead = 0;   // Processes that ended with a state that was ahead of their log on disk.
  std::uint64_t deposed_full = 0;  // Leaders that were deposed while a follower's send window was full.
  std::uint64_t superseded_snapshots = 0;  // Incomplete snapshot transfers that another snapshot replaced.
  std::uint64_t early_reads = 0;           // Reads at a leader that had not yet committed in its term.
  // Received Raft messages, indexed by the receiver's role and then by the kind of message.
  std::array<std::array<std::uint64_t, std::variant_size_v<raft::Message>>, 3> messages{};
  std::uint64_t foreign_messages = 0;   // Messages with a member's id but a different incarnation.
  std::uint64_t last_witnesses = 0;     // Exits because the other servers had lost committed entries.
  std::uint64_t refused_strangers = 0;  // Messages of another cluster.
  std::uint64_t deep_truncations = 0;   // Log truncations that reached into a closed segment.
  // Counters of the membership policy. A round is one call of node::MembershipManager::manage().
  std::array<std::uint64_t, 7> membership_changes{};  // Accepted changes, by MembershipManager::Change::Kind.
  std::uint64_t running_members_retired = 0;
  std::uint64_t resets = 0;
  std::uint64_t reloads = 0;
  std::uint64_t relocated_rounds = 0;
  // Rounds in which a member's address was taken from the log instead of the configuration file.
  std::uint64_t logged_address_rounds = 0;
  std::uint64_t forming_rounds = 0;
  std::uint64_t eviction_rounds = 0;  // Rounds in which clients were disconnected because the disk was full.
};

}  // namespace quorate::sim
