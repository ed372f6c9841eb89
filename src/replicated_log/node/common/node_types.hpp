#pragma once

// The configuration, initial state and statistics of a Node. Its components share these types.

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "support/base/histogram.hpp"

namespace quorate::node {

// The disk space left for the log. With `low`, only the files that are already open and the reserve are left.
// With `none`, a flush is waiting for space.
enum class DiskSpace : std::uint8_t { enough, low, none };

struct NodeConfig {
  raft::Config raft;
  formats::StreamId stream;  // Identifies the writes that this process submits.
  // The entries between two snapshots. Each actual threshold is chosen at random between half and all of this.
  std::uint64_t snapshot_entries = 100000;
  bool snapshot_entries_grow = false;  // Use StateSize::entries_worth_snapshot instead, if it is larger.
  std::uint64_t snapshot_log_bytes = 4ULL << 30;
  std::uint64_t memory_bytes = 0;  // The memory of the machine or the cgroup; 0 means no limit.
  std::uint32_t pinned_level = 0;  // The feature level does not rise above this; 0 means no limit.
};

// The data read from the data directory at startup, apart from the application's state.
struct StoredLog {
  raft::Recovered log;
  // The header of the snapshot that the state was loaded from. Without a snapshot, only the cluster id is set. The
  // snapshot point and the configuration are taken from `log` instead.
  formats::SnapshotHeader header = {};
  bool is_forming = false;        // See Node::is_forming().
  formats::Lineage lineage = {};  // That of the entries in the snapshot, as far as it is known.
};

// The size of an application's state, which determines how far the log may grow before the next snapshot.
struct StateSize {
  std::uint64_t bytes = 0;                   // The memory that the state uses.
  std::uint64_t entries_worth_snapshot = 0;  // Applying this many entries costs about as much as writing a snapshot.
  bool is_busy = false;                      // No snapshot can begin now.
};

// How a server has learned that its state is wrong.
struct Divergence {
  enum class Kind : std::uint8_t {
    own_check,  // The state in memory does not match its own digest. The corruption has not reached a snapshot.
    majority,   // A majority of the voters has another digest.
    history,    // The leader lacks entries that this server has committed. This server may have their only copy.
  };
  Kind kind{};
  std::string reason;
};

struct NodeStats {
  // The time from a command's timestamp until it is applied here. Covers only commands of the current term.
  Histogram propagation_ms;
  std::uint64_t log_syncs = 0;  // Followers that this server, as the leader, synchronized without a snapshot.
  std::array<std::uint64_t, formats::command_kinds> forwarded{};  // Commands received from followers, by kind.
  std::uint64_t proposals = 0;  // Commands that this server appended as the leader, forwarded ones included.
  std::int64_t proposal_bytes_last = -1;
  std::int64_t proposal_bytes_min = -1;
  std::int64_t proposal_bytes_max = -1;
  std::uint64_t elections = 0;  // The periods in which this server knew no leader, including the one at startup.
  Histogram election_us;        // The duration of each such period.
  Histogram takeover_us;        // The duration of the elections that this server won.
  // The entry after which no majority of the voters has the same state. Writes are refused until an operator
  // intervenes.
  std::optional<Index> disputed_at;
};

}  // namespace quorate::node
