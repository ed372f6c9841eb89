#pragma once

// What a Node is given at its start, and what it counts. Its parts share these records.

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/histogram.hpp"
#include "formats/disk/snapshot_format.hpp"
#include "raft/common/types.hpp"

namespace quorate::node {

// For the log: enough; only what is open already, and the reserve; nothing, a flush waits for space.
enum class DiskSpace : std::uint8_t { enough, low, none };

struct NodeConfig {
  raft::Config raft;
  formats::StreamId stream;                 // This server's writes of this start.
  std::uint64_t snapshot_entries = 100000;  // Drawn anew from [half, whole] after every snapshot.
  bool snapshot_entries_grow = false;       // To StateSize::entries_worth_snapshot, where that is more.
  std::uint64_t snapshot_log_bytes = 4ULL << 30;
  std::uint64_t memory_bytes = 0;  // Of the machine or the process' group; 0: enough.
};

// What a start has read from the data directory, besides the application's state.
struct StoredLog {
  raft::Recovered log;
  // Of the snapshot that the state came from, or only the cluster's id. The point and the configuration are the log's.
  formats::SnapshotHeader header = {};
  bool is_forming = false;  // See Node::is_forming().
};

// How large an application's state is. It decides how much log is worth a snapshot.
struct StateSize {
  std::uint64_t bytes = 0;                   // In memory.
  std::uint64_t entries_worth_snapshot = 0;  // Applying so many entries costs about as much as writing the state.
  bool is_busy = false;                      // No snapshot can begin now.
};

// How a server has learned that its state is wrong.
struct Divergence {
  enum class Kind : std::uint8_t {
    own_check,  // The state in memory does not match its own digest. Nothing of that has reached a snapshot.
    majority,   // A majority of the voters has another digest.
    history,    // The leader lacks entries that this server has committed, so it may be their last holder.
  };
  Kind kind{};
  std::string reason;
};

struct NodeStats {
  Histogram propagation_ms;     // Of this term's commands: from an entry's time until it is applied here.
  std::uint64_t log_syncs = 0;  // Followers that this server, as the leader, synchronized without a snapshot.
  std::array<std::uint64_t, formats::command_kinds> forwarded{};  // Commands received from followers, by kind.
  std::uint64_t proposals = 0;  // Commands that it appended as the leader, forwarded ones included.
  std::int64_t proposal_bytes_last = -1;
  std::int64_t proposal_bytes_min = -1;
  std::int64_t proposal_bytes_max = -1;
  std::uint64_t elections = 0;  // Times at which nobody led, as far as this server knew, the start included,
  Histogram election_us;        // and how long each lasted.
  Histogram takeover_us;        // The same for those that made this server the leader.
  // behind this entry no majority of the voters has the same state. Writes are refused; somebody has to look.
  std::optional<Index> disputed_at;
};

}  // namespace quorate::node
