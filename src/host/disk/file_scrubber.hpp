#pragma once

// FileScrubber rereads the data directory in the background, at a bounded rate, and replaces the files that are damaged
// . A running server has all of their contents in memory: a new snapshot makes a damaged snapshot or segment
// needless, and the small files are written again. The attachments of the newest snapshot are the exception, because
// the state in use shares them. The member then restarts, and so loads only what verifies.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/disk/storage_parts.hpp"
#include "paxos/founding.hpp"
#include "storage/damage/file_scan.hpp"

namespace quorate::host {

class FileScrubber {
 public:
  FileScrubber(const StorageOptions& options, StorageParts parts, DiskEnvironment& environment, RepairStats& stats);

  // Once a second: reads the next slice, and continues the repairs.
  void tick(MonoTime now);
  [[nodiscard]] bool wants_snapshot() const { return !bad_.empty() && is_snapshot_due(); }
  [[nodiscard]] bool must_reload() const { return must_reload_; }
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }

 private:
  struct Slice {
    std::uint64_t bytes = 0;
    std::vector<storage::BadFile> found;
    std::vector<std::string> rewritten;  // What was wrong with small files.
    std::optional<Error> obstacle;       // Why a file could not be checked.
    std::optional<Error> failure;
    bool is_last = false;
  };
  struct Repair {
    storage::BadFile file;
    std::uint64_t snapshots_before = 0;  // So many had been taken when it was found, or were being taken.
    std::optional<Index> needed;         // A snapshot has to reach this. Empty while the segment is open.
  };

  [[nodiscard]] Slice read_slice(bool is_first);  // On the worker, as is the next one.
  void scrub_small_files(Slice& slice);
  void take(const Slice& slice);
  void take_damaged_attachments();
  void begin_repair(const storage::BadFile& file);
  [[nodiscard]] bool finish_repair(Repair& repair);
  [[nodiscard]] bool is_covered(const Repair& repair) const;
  [[nodiscard]] bool is_snapshot_due() const;

  const StorageOptions& options_;
  StorageParts parts_;
  DiskEnvironment& environment_;
  RepairStats& stats_;
  std::optional<storage::FileScan> scan_;         // The worker's while a slice is being read.
  std::optional<paxos::FoundingState> founding_;  // The worker's.
  bool has_founding_copy_ = false;                // The scrubbing thread has seen or written it.
  bool is_hindered_ = false;                      // This pass has skipped a file,
  bool was_hindered_ = false;                     // and so has the one before.
  bool is_reading_ = false;
  bool must_reload_ = false;
  MonoTime pass_began_{};
  MonoTime next_slice_{};
  std::vector<Repair> bad_;  // One for each file at most.
  std::optional<Error> failed_;
};

}  // namespace quorate::host
