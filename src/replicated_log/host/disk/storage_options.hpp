#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/host/common/host_stats.hpp"
#include "replicated_log/host/common/logger.hpp"
#include "replicated_log/node/common/reported_level.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

// How a server writes its log and its snapshots.
struct StorageOptions {
  std::int64_t sync_warning_us = 1'000'000;  // fsync.warningthresholdms
  // Whether the log may be flushed on the loop thread. This is off in a cluster, where peers and clients must not wait
  // for one server's disk.
  bool may_flush_inline = false;
  // A batch of at most this many entries is flushed on the loop thread, but only while the disk is fast. Heartbeats and
  // reads must not wait for a slow disk (F-308).
  std::size_t inline_entries_max = 8;
  std::size_t inline_bytes_max = 64U << 10;
  std::int64_t inline_us_max = 20'000;
  std::int64_t wary_ms = 60'000;  // Inline flushes are off for this long after a flush has exceeded `inline_us_max`.

  bool force_sync = true;  // The setting forceSync. Without it, writes are not synced to disk.
  std::size_t snapshots_kept = 2;
  // The most items that a snapshot serializes in one loop iteration. A time limit of a millisecond applies as well.
  std::size_t snapshot_items_a_turn = SIZE_MAX;
  // The size of the chunks in which a snapshot is sent. Each chunk costs a round trip, so chunks should be large.
  std::size_t snapshot_part_bytes = 1U << 20;
  // Old log segments are kept for lagging followers only while the log has fewer segments than this.
  std::size_t segments_for_followers_max = 64;
  // The limits of scrubbing. After each pass over the files, the scrubber pauses four times as long as the pass
  // took, and at least `scrub_pause_ms`.
  std::uint64_t scrub_bytes_a_second = 4U << 20;
  std::int64_t scrub_pause_ms = 5'000;
  // A member applies ahead of its disk only while the log's volume has this much free space. 0 turns SpaceWatch off.
  std::uint64_t log_margin_bytes = 0;
  bool has_peers = true;
  std::string accept_command = {};  // The command with which the operator accepts a data loss.
  Logger logger = {};
};

// The snapshots that were found at startup.
struct KnownSnapshots {
  std::optional<Index> loaded;
  std::vector<Index> damaged;  // The snapshots that failed to load.
  std::uint64_t bytes = 0;     // The total size of all snapshots.
  WallTime loaded_time{};      // When the loaded snapshot's file was written.
};
struct StartFindings {
  KnownSnapshots snapshots;
  RepairStats repairs;
  std::vector<node::ReportedLevel> member_levels = {};
};

}  // namespace quorate::host
