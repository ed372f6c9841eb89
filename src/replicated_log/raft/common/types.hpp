#pragma once

// The values that go into a Core and come out of it, and its settings.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/raft/common/entry.hpp"
#include "replicated_log/raft/common/messages.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// currentTerm and votedFor of Figure 2. They must be on disk before any message that depends on them is sent.
struct HardState {
  Term term{};
  NodeId vote{};  // This is 0 if the server has not voted in this term.

  friend bool operator==(const HardState&, const HardState&) = default;
};

// Loss::ceiling has this index if only the term of the damaged log's last entry is known.
inline constexpr Index unknown_index{UINT64_MAX};
// A position that no log reaches.
inline constexpr LogId unbounded{.term = Term{UINT64_MAX}, .index = unknown_index};

// Consecutive intact entries that were found after a damaged part of the log. They were once in this server's log.
struct SalvagedRun {
  std::optional<Term> previous_term;  // The term of the entry before the first one, if it is known.
  Entries entries;
  Index commit{};  // The entries up to here are known to be committed.
};

// Describes a log that has lost entries which it may have acknowledged. The term and the vote are intact.
struct Loss {
  LogId ceiling;        // An upper bound on where the log ended before the damage.
  LogId configuration;  // An upper bound on the position of the newest configuration entry before the damage.
  std::vector<SalvagedRun> salvage = {};
};

// What the host has found on disk at startup.
struct Recovered {
  HardState hard_state;
  LogId snapshot;               // The last entry in the snapshot that was loaded, or zero if there is none.
  Configuration configuration;  // The configuration that was in force at the snapshot.
  LogId configuration_entry{};  // The entry that carried it, or zero for the cluster's first configuration.
  Index commit_hint{};          // The entries up to here are known to be committed.
  WallTime time{};              // The log's newest timestamp at the snapshot. No later entry has an earlier one.
  std::vector<Entry> entries;   // All entries after the snapshot, without a gap.
  // Whether the log ended with an unreadable write. A crash may have interrupted that write, or it may have been
  // acknowledged and damaged later. See Doubt.
  bool may_lack_last = false;
  std::optional<Loss> loss = {};
  bool is_copy = false;  // The files are a copy, and may be much older than the original.
  // The host asks the other members for their positions, and then calls Core::set_vote_floor(). Until then, a sole
  // voter with learners does not elect itself.
  bool awaits_vote_floor = false;
};

enum class Role : std::uint8_t { follower, candidate, leader };

// Identifies the write of one Output. The host passes it to Core::persisted() when that write is durable.
enum class PersistToken : std::uint64_t {};

// Asks the host for entries that are no longer in memory. The host finds the newest entry whose index and term are not
// above those of `bound`, and reads the entries after it, up to the index `up_to`. It answers with Core::log_read() or
// Core::log_unavailable().
struct LogRead {
  NodeId peer{};
  LogId bound;
  Index up_to{};
  std::size_t bytes_max = SIZE_MAX;  // The most bytes to read, which is as much as the core can send now.
};

// Asks the host for a chunk of a snapshot. It answers with Core::snapshot_chunk() or Core::snapshot_unavailable().
struct SnapshotRead {
  NodeId peer{};
  std::optional<SnapshotId> id;  // Without an id, the host starts with its newest snapshot.
  std::uint64_t offset = 0;
};

// Asks the host to write a chunk to its staging file. A chunk at offset 0 starts a new file. The host answers with
// Core::snapshot_stored() or Core::snapshot_failed().
struct SnapshotWrite {
  SnapshotId id;
  std::uint64_t offset = 0;
  std::uint64_t total = 0;
  Blob bytes;
};

// How a change of members has ended.
struct ChangeOutcome {
  bool done = false;
  std::string_view reason;  // Why it failed. The text is static.
};

// Everything that the host has to do, in the order in which it should do it.
struct Output {
  std::optional<HardState> hard_state;    // Write this to disk, in one write with `append`.
  Entries append;                         // Write these to the log. They replace any entries from their first index on.
  std::optional<PersistToken> token;      // If it is set, pass it to Core::persisted() when the write is durable.
  std::vector<Envelope> send;             // Send these now.
  std::vector<Envelope> send_after_sync;  // Send these only when the write is durable.
  std::vector<Entries> apply;             // Apply these committed entries in order, and then call Core::applied().
  std::vector<std::uint64_t> reads;       // These reads may now be answered from the state machine.
  std::vector<std::uint64_t> refused_reads;  // These reads have failed, and may be tried again.
  std::vector<LogRead> log_reads;
  std::vector<SnapshotRead> snapshot_reads;
  std::vector<SnapshotWrite> snapshot_writes;
  std::optional<SnapshotId> snapshot_install;  // Verify this staged snapshot, and replace the log and the state by it.
  std::optional<Role> role;                    // This is set if the server's role has changed.
  std::optional<ChangeOutcome> change;         // This is set if a membership change that this server started has ended.

  void clear();
  [[nodiscard]] bool empty() const;
};

struct Limits {
  std::size_t uncommitted_bytes_max = 64U << 20;  // A leader refuses proposals beyond these two limits.
  std::size_t uncommitted_entries_max = 65536;
  std::size_t tail_bytes_max = 16U << 20;  // Applied entries that stay in memory for followers that lag.
  std::size_t tail_entries_max = 500;      // ZooKeeper calls this commitLogCount.
  // The size of the log in memory above which it takes no new entries until committed ones have been applied.
  std::size_t backlog_bytes_max = 128U << 20;
  // Committed commands are applied before this server has flushed them, up to this size in all. A host that
  // sets it must not store anything that it derives from an entry until Core::durable_index() has reached that entry.
  std::size_t ahead_bytes_max = 0;
  std::size_t message_bytes_max = 1U << 20;  // The size limit of one append. A single entry may exceed it.
  std::size_t message_entries_max = 16384;
  // These two limit the unacknowledged appends to one follower. A follower with a slow disk acknowledges late, and its
  // clients would wait for that disk if the leader stopped sending meanwhile.
  std::size_t inflight_messages_max = 8192;
  std::size_t inflight_bytes_max = 16U << 20;
  std::size_t waiting_reads_max = 65536;
  std::size_t snapshot_sends_max = 2;   // Snapshots that a leader sends at the same time.
  std::size_t snapshot_parts_max = 16;  // Unacknowledged chunks of each snapshot transfer.
};

// A server's Limits::ahead_bytes_max.
inline constexpr std::size_t server_ahead_bytes_max = 8U << 20;

// Returns how many of these entries fit into one append. It is at least one.
[[nodiscard]] std::size_t count_for_message(const Entries& entries, const Limits& limits);

// All durations are in microseconds of monotonic time.
struct Timing {
  std::int64_t heartbeat_us = 100'000;    // The interval between a leader's heartbeats.
  std::int64_t election_us = 1'000'000;   // Election timeouts are drawn between this and twice this.
  std::int64_t stall_us = 2'000'000;      // A leader steps down if its disk completes no write for this long.
  std::int64_t catch_up_us = 30'000'000;  // A membership change fails if a new voter makes no progress for this long.
};

// A server waits at most this many election timeouts for a disk that is known to be slow.
inline constexpr std::int64_t slow_disk_timeouts_max = 8;

// Leases are safe only if the servers' clocks stay within these bounds.
struct LeaseBound {
  std::int64_t drift_ppm = 20'000;  // How much the rates of any two monotonic clocks may differ.
  std::int64_t margin_us = 10'000;
};

inline constexpr unsigned priority_default = 100;

// The random identity of a data directory. A server that has lost its directory returns with a new one.
struct Incarnation {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
};

// What the host knows about its link to a peer.
struct LinkTraits {
  bool is_slow = false;  // Saving a round trip to the peer is worth additional messages.
};

struct Config {
  NodeId self{};
  // The identity of this server's data directory. If set, the server is a voter only in configurations that list both
  // its id and this incarnation. Hosts that never reuse an id may leave it unset.
  std::optional<Incarnation> incarnation = {};
  Limits limits{};
  Timing timing{};
  // These three are always on in a real server. Tests and the lab turn them off to show the failures that they prevent.
  bool has_pre_vote = true;
  bool has_check_quorum = true;
  bool has_stickiness = true;
  bool has_leases = false;  // See Core::set_leases().
  LeaseBound lease{};
  // The election priority. The lower it is, the later the server campaigns. With 0, the server never campaigns.
  unsigned priority = priority_default;
  ConfigurationCodec codec{};
  // Always on in a real server. The lab and the scenarios turn it off to show the dissertation's ReadIndex.
  bool has_term_check = true;
};

}  // namespace quorate::raft
