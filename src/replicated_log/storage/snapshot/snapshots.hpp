#pragma once

// Lists, loads, verifies, writes and purges snapshot files. Snapshots are written while the server runs, and normally
// at least two are kept.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/executor.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct SnapshotFile {
  std::string path;
  Index index{};
  std::uint64_t bytes = 0;  // The file's size, or 0 if it cannot be determined.

  friend bool operator==(const SnapshotFile&, const SnapshotFile&) = default;
};

// Lists the snapshot files, newest first. It does not check their contents.
Result<std::vector<SnapshotFile>> list_snapshots(DataDirectory& directory);
// Lists the snapshots that a start has moved to the folder `salvage`, newest first.
Result<std::vector<SnapshotFile>> list_salvaged_snapshots(DataDirectory& directory);
[[nodiscard]] std::uint64_t bytes_of(const std::vector<SnapshotFile>& snapshots);

// Verifies the whole file and its attachments, and delivers its blocks to `sink`. Later blocks are decompressed while
// earlier ones are delivered. It fails if a block, the footer or the digest is corrupt, or if the sink fails. The sink
// may already have received blocks by then.
Result<formats::SnapshotHeader> load_snapshot(DataDirectory& directory, const SnapshotFile& file,
                                              const formats::SnapshotSink& sink, const Executor& executor);

// Works like load_snapshot() for a backup, which is a snapshot file with any name outside a data directory.
Result<formats::SnapshotHeader> load_backup(const formats::ContentFormat& format, const std::string& path,
                                            const formats::SnapshotSink& sink, const Executor& executor);

// Returns the snapshot's list of attachments, or nothing if its version has none. It does not verify the blocks.
Result<std::optional<std::vector<formats::Attachment>>> read_attachments(DataDirectory& directory,
                                                                         const SnapshotFile& file);

// Returns the header. It verifies the header and the footer, but not the blocks.
Result<formats::SnapshotHeader> read_snapshot_header(DataDirectory& directory, const SnapshotFile& file);

// Whether the snapshot belongs to another cluster than the directory. Returns false if either has no cluster id
// yet.
[[nodiscard]] bool is_foreign(const formats::SnapshotHeader& header, const Identity& identity);

// The facts about a snapshot that are needed to check the log after it. They are read from the beginning of the file,
// without loading the rest.
struct SnapshotBeginning {
  formats::SnapshotHeader header;
  WallTime time{};  // The log's time at the snapshot's last entry.
};
Result<SnapshotBeginning> read_snapshot_beginning(DataDirectory& directory, const SnapshotFile& file);

// Verifies all checksums of the snapshot and its attachments, without decompressing the blocks.
Result<formats::SnapshotHeader> verify_snapshot(DataDirectory& directory, const SnapshotFile& file);

// Makes the checks of verify_snapshot() in steps of a few MiB. Each call returns the number of bytes that it has
// verified, or 0 at the end. With `is_scrubbing`, the scan bypasses the page cache, and leaves the contents of the
// attachments to AttachmentScan.
using SnapshotScan = std::move_only_function<Result<std::uint64_t>()>;
[[nodiscard]] Result<SnapshotScan> scan_snapshot(DataDirectory& directory, const SnapshotFile& file, bool is_scrubbing);

// Writes one snapshot. The event loop adds items to a buffer, and work() compresses and writes them on any thread. At 8
// MiB of buffered data, is_full() asks the loop to slow down (design chapter 7). At 64 MiB, is_overfull() tells it to
// wait.
class SnapshotWriter {
 public:
  // Keeps a reference to `directory`, and touches no file yet. Pass false for `is_log_synced` if the log may have
  // unsynced entries that the snapshot covers (forceSync=no). The writer then syncs the log before it renames the file.
  SnapshotWriter(DataDirectory& directory, const formats::SnapshotHeader& header, bool is_log_synced = true);
  ~SnapshotWriter();  // Removes the file of an unfinished snapshot.
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  void add(ByteView item);
  // Call this after the last item. Files can be attached only if the header has the version
  // formats::snapshot_version_with_attachments.
  void end(formats::AttachedFiles attached = {});

  [[nodiscard]] bool is_full() const;
  [[nodiscard]] bool is_overfull() const;
  // Whether the buffer is less than half full, so that the walk over the state may add items. The other half is
  // reserved for items that are about to be modified, and so must be added at once.
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] bool has_work() const;
  // Does one step: it writes a block, processes a piece of an attachment, or finishes the file. Returns false once the
  // snapshot is durable under its final name. One thread at a time may call it, while another one adds items.
  //
  // After an error, the unfinished files are removed, and the writer must be destroyed. The server can go on after an
  // environmental error, and after ErrorCode::refused, which means that a file could not be created or was
  // deleted. Any other error is a failed write or sync, which is fatal.
  Result<bool> work();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// The result of SnapshotKeeper::purge().
struct Purged {
  Index release{};          // The index to pass to Wal::release().
  std::uint64_t bytes = 0;  // The total size of the remaining snapshots.
  // One error for each file that could not be removed. The next purge tries again.
  std::vector<Error> failures;
};

// Purges old snapshots. It remembers which files it has verified, so that it need not read them again.
class SnapshotKeeper {
 public:
  explicit SnapshotKeeper(DataDirectory& directory) : directory_(&directory) {}

  // Marks a snapshot as valid, because this process has written or loaded it.
  void trust(Index index);
  // Notes that the log has restarted after an installed snapshot. No log continues the older snapshots, so they are
  // purged once the installed one is verified (R-603, K-83).
  void begin_anew(Index installed) { log_start_ = std::max(log_start_, installed); }
  // Marks a snapshot as bad because it did not load, even if its checksums are valid.
  void distrust(Index index);

  // Removes the file of a damaged snapshot that a newer one has replaced.
  Result<void> discard(Index index);

  // Keeps the newest `retain` verified snapshots, and removes all older files, including damaged ones. Only verified
  // snapshots count toward `retain` (K-105). A bad snapshot of any age is removed once two others are verified.
  //
  // Purged::release keeps the log back to the second newest verified snapshot, even if a file could not be removed.
  // While there are fewer than two, it is 0, which keeps the whole log. A `retain` of 1 is meant for a full
  // disk: the newest snapshot is then verified again, and the log is released up to it.
  //
  // Call this on a background thread, because it reads and decompresses the files that it has not verified yet.
  Result<Purged> purge(std::size_t retain);
  // Whether a sync has failed in purge(). The process must then stop.
  [[nodiscard]] bool has_failed_sync() const { return failed_sync_; }

 private:
  enum class Trust : std::uint8_t { unknown, good, bad };
  [[nodiscard]] Trust judge(const SnapshotFile& file);
  Result<void> remove(const SnapshotFile& file);

  DataDirectory* directory_;
  std::map<Index, Trust> known_;
  Index log_start_{};  // The newest installed snapshot. No log continues the older ones.
  bool failed_sync_ = false;
};

}  // namespace quorate::storage
