#pragma once

// Snapshot files: written beside service, verified, kept in twos.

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

#include "base/executor.hpp"
#include "base/result.hpp"
#include "formats/disk/snapshot_format.hpp"
#include "formats/entry/content_format.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::storage {

struct SnapshotFile {
  std::string path;
  Index index{};
  std::uint64_t bytes = 0;  // 0 if the file does not say.

  friend bool operator==(const SnapshotFile&, const SnapshotFile&) = default;
};

// The files that bear a snapshot's name, newest first. Whether they are whole is for load or verify to say.
Result<std::vector<SnapshotFile>> list_snapshots(DataDirectory& directory);
// The same for those that a start has moved to the folder `salvage`.
Result<std::vector<SnapshotFile>> list_salvaged_snapshots(DataDirectory& directory);
[[nodiscard]] std::uint64_t bytes_of(const std::vector<SnapshotFile>& snapshots);

// Reads the whole file and its attachments, and delivers its blocks; an error (corrupt: a block, the footer, the
// digest, or the sink's own) may come after some of them. Blocks are decompressed beside the delivery of those before
// them.
Result<formats::SnapshotHeader> load_snapshot(DataDirectory& directory, const SnapshotFile& file,
                                              const formats::SnapshotSink& sink, const Executor& executor);

// The same for a backup, which is a snapshot file outside any data directory, under any name.
Result<formats::SnapshotHeader> load_backup(const formats::ContentFormat& format, const std::string& path,
                                            const formats::SnapshotSink& sink, const Executor& executor);

// The list of a snapshot that has one; nothing else of the file is verified.
Result<std::optional<std::vector<formats::Attachment>>> read_attachments(DataDirectory& directory,
                                                                         const SnapshotFile& file);

// Header and footer alone.
Result<formats::SnapshotHeader> read_snapshot_header(DataDirectory& directory, const SnapshotFile& file);

// A snapshot or a directory that names no cluster yet is nobody's.
[[nodiscard]] bool is_foreign(const formats::SnapshotHeader& header, const Identity& identity);

// What the log behind a snapshot is judged by, from the file's first bytes; nothing behind them is looked at.
struct SnapshotBeginning {
  formats::SnapshotHeader header;
  WallTime time{};  // The log's time at its point.
};
Result<SnapshotBeginning> read_snapshot_beginning(DataDirectory& directory, const SnapshotFile& file);

// The same checks without decompression: that all bytes are what was written.
Result<formats::SnapshotHeader> verify_snapshot(DataDirectory& directory, const SnapshotFile& file);

// The checks of verify_snapshot() in steps of a few MiB. Each call returns how many more bytes have verified, and 0
// once the whole snapshot has. `is_scrubbing`: it reads past the page cache, and leaves the contents of the attachments
// to AttachmentScan.
using SnapshotScan = std::move_only_function<Result<std::uint64_t>()>;
[[nodiscard]] Result<SnapshotScan> scan_snapshot(DataDirectory& directory, const SnapshotFile& file, bool is_scrubbing);

// Takes items on the loop, compresses and writes blocks wherever the shell runs the jobs. Over 8 MiB is_full() asks the
// loop to let the jobs catch up (design chapter 7); over 64 MiB, is_overfull(), it has to wait for them.
class SnapshotWriter {
 public:
  // Keeps a reference to `directory`, of which it touches nothing yet. `is_log_synced`: what the snapshot holds is
  // durable in the log as well, or there is none; otherwise (forceSync=no) this is seen to before the snapshot counts.
  SnapshotWriter(DataDirectory& directory, const formats::SnapshotHeader& header, bool is_log_synced = true);
  ~SnapshotWriter();  // Removes the file of an unfinished snapshot.
  SnapshotWriter(const SnapshotWriter&) = delete;
  SnapshotWriter& operator=(const SnapshotWriter&) = delete;

  void add(ByteView item);
  // No more items. Only a header of formats::snapshot_version_with_attachments allows files.
  void end(formats::AttachedFiles attached = {});

  [[nodiscard]] bool is_full() const;
  [[nodiscard]] bool is_overfull() const;
  // For the walk over the state: the other half of the buffer is for what changes, and so cannot wait.
  [[nodiscard]] bool has_room() const;
  [[nodiscard]] bool has_work() const;
  // One block, one piece of an attachment, or the finish (footer, sync, rename, sync of the directory). Called by one
  // thread at a time, which may be another than the one that adds. False when everything is on disk under its name.
  // After an error the snapshot is lost, nothing of it is left on the disk, and the writer is to be destroyed. After an
  // error of the environment or refused, which means that no file could be made, the server goes on; any other
  // error is a failed write or sync, and final.
  Result<bool> work();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// What a purge did.
struct Purged {
  Index release{};          // What Wal::release() may take.
  std::uint64_t bytes = 0;  // Of the snapshots that are left.
  std::vector<Error>
      failures;  // One for each file that could not be removed; it stays, and the next purge tries again.
};

// Which snapshots are known to be whole, so that purging reads each file once.
class SnapshotKeeper {
 public:
  explicit SnapshotKeeper(DataDirectory& directory) : directory_(&directory) {}

  // This process wrote it or loaded it.
  void trust(Index index);
  // A snapshot was installed: the log begins behind it, so older ones lead nowhere and go once it is verified (R-603,
  // K-83).
  void begin_anew(Index installed) { log_start_ = std::max(log_start_, installed); }
  // It did not load, whatever its checksums say: it never counts.
  void distrust(Index index);

  // Removes the file of a damaged snapshot that a newer one has made needless.
  Result<void> discard(Index index);

  // Keeps the newest `retain` verified snapshots and removes what is older, damaged files among it; fewer verified
  // ones: nothing goes (K-105), except that a distrusted one goes as soon as there are two. The log is kept back to the
  // older of the newest two verified snapshots, or whole (0) while there are not two, also when a file could
  // not be removed. With a `retain` of 1 the newest that can be read again now is enough: for want of space.
  // Reads files, decompressing those that it does not know: for the background.
  Result<Purged> purge(std::size_t retain);
  // A sync failed in purge(): the process stops.
  [[nodiscard]] bool has_failed_sync() const { return failed_sync_; }

 private:
  enum class Trust : std::uint8_t { unknown, good, bad };
  [[nodiscard]] Trust judge(const SnapshotFile& file);
  Result<void> remove(const SnapshotFile& file);

  DataDirectory* directory_;
  std::map<Index, Trust> known_;
  Index log_start_{};  // Snapshots before it lead nowhere.
  bool failed_sync_ = false;
};

}  // namespace quorate::storage
