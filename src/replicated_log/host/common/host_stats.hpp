#pragma once

// Statistics of the disk classes and the peer port, counted since the server started.

#include <cstdint>
#include <string>
#include <utility>

#include "support/base/histogram.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

struct LogStats {
  Histogram flush_us;
  Histogram batch_entries;
  std::uint64_t slow_flushes = 0;  // Flushes that took longer than the warning threshold.
};

struct SnapshotStats {
  std::uint64_t taken = 0;
  std::uint64_t failed = 0;
  Histogram took_us;
};

// Damage in files or in memory that was found at startup or by the scrubbers.
struct RepairStats {
  std::uint64_t found = 0;
  std::uint64_t repaired = 0;
  std::string latest_fault;
  std::uint64_t file_passes = 0;
  std::uint64_t file_bytes = 0;
  std::uint64_t state_checks = 0;
  // A phrase that tells the operator what the repair of the log is waiting for. Empty if no repair is in progress.
  std::string wait;
  // Describes how this server continued after an accepted data loss. It is cleared after a day.
  std::string accepted_loss;
  WallTime accepted_loss_ends{};

  void note_found(std::string fault) {
    ++found;
    latest_fault = std::move(fault);
  }
  void note_repaired(std::string fault) {
    note_found(std::move(fault));
    ++repaired;
  }
};

struct PeerPortStats {
  std::uint64_t refused = 0;  // Connections that either side refused during the handshake.
  std::uint64_t broken = 0;   // Connections closed for a protocol violation (R-802, S-301).
  std::uint64_t unsent = 0;   // Messages dropped because there was no link, or its queue was full.
};

}  // namespace quorate::host
