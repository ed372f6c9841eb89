#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "host/common/host_stats.hpp"
#include "host/common/logger.hpp"

namespace quorate::host {

// How a server writes its log and its snapshots.
struct StorageOptions {
  std::int64_t sync_warning_us = 1'000'000;  // fsync.warningthresholdms
  bool may_flush_inline = false;             // Never in a cluster: peers and clients must not wait for this disk.
  // A batch of at most this many entries is flushed in the loop, while the disk is quick: heartbeats and reads must not
  // wait for one that is not (F-308).
  std::size_t inline_entries_max = 8;
  std::size_t inline_bytes_max = 64U << 10;
  std::int64_t inline_us_max = 20'000;
  std::int64_t wary_ms = 60'000;  // So long after a flush that took longer.

  bool force_sync = true;  // See storage::WalConfig.
  std::size_t snapshots_kept = 2;
  std::size_t snapshot_items_a_turn = SIZE_MAX;  // The walk also ends a turn's slice after a millisecond.
  // Of a snapshot that is sent. The next part is asked for when one has arrived, so it must be worth the way.
  std::size_t snapshot_part_bytes = 1U << 20;
  std::size_t segments_for_followers_max = 64;  // A longer log is not kept for a follower that lags.
  // Scrubbing. A pass over the files is followed by a pause of four times its length, or this minimum.
  std::uint64_t scrub_bytes_a_second = 4U << 20;
  std::int64_t scrub_pause_ms = 5'000;
  bool has_peers = true;
  std::string accept_command = {};  // How the operator accepts a loss.
  Logger logger = {};
};

// What the start found.
struct KnownSnapshots {
  std::optional<Index> loaded;
  std::vector<Index> damaged;  // Did not load.
  std::uint64_t bytes = 0;     // Of all.
  WallTime loaded_time{};      // When its file was written.
};
struct StartFindings {
  KnownSnapshots snapshots;
  RepairStats repairs;
};

}  // namespace quorate::host
