#pragma once

// FileScrubber rereads the data directory in the background, at a bounded rate, and replaces damaged files. A
// running server has their contents in memory, so it can rewrite a small file, and can take a new snapshot to replace a
// damaged snapshot or log segment. This does not work for an application's file that is attached to the newest
// snapshot, because the live state uses that same file. If such a file is damaged, the member restarts, and loads only
// data that passes verification.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/host/disk/storage_parts.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/damage/file_scan.hpp"

namespace quorate::host {

class FileScrubber {
 public:
  FileScrubber(const StorageOptions& options, StorageParts parts, DiskEnvironment& environment, RepairStats& stats);

  // Checks the next portion of the files, and continues the repairs. Call this once a second.
  void tick(MonoTime now);
  [[nodiscard]] bool wants_snapshot() const { return !bad_.empty() && is_snapshot_due(); }
  [[nodiscard]] bool must_reload() const { return must_reload_; }
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }

 private:
  struct Slice {
    std::uint64_t bytes = 0;
    std::vector<storage::BadFile> found;
    std::vector<std::string> rewritten;  // A description of the damage in each small file that was rewritten.
    std::optional<Error> obstacle;       // Why a file could not be checked.
    std::optional<Error> failure;
    bool is_last = false;
  };
  struct Repair {
    storage::BadFile file;
    std::uint64_t snapshots_before = 0;  // The number of snapshots completed or in progress when the damage was found.
    // The index that a new snapshot must cover. It is empty while the damaged segment is still open.
    std::optional<Index> needed;
  };

  [[nodiscard]] Slice read_slice(bool is_first);  // This function and the next run on the worker thread.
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
  std::optional<storage::FileScan> scan_;         // Owned by the worker thread while a slice is being read.
  std::optional<paxos::FoundingState> founding_;  // Used only by the worker thread.
  bool has_founding_copy_ = false;  // The worker thread has seen or written the copy of the bootstrap state.
  bool is_hindered_ = false;        // The current pass has skipped a file.
  bool was_hindered_ = false;       // The previous pass skipped a file.
  bool is_reading_ = false;
  bool must_reload_ = false;
  MonoTime pass_began_{};
  MonoTime next_slice_{};
  std::vector<Repair> bad_;  // The repairs in progress, at most one per file.
  std::optional<Error> failed_;
};

}  // namespace quorate::host
