#pragma once

// A server's data directory: its lock, its identity, and where things lie (docs/internals/formats/data-directory.md).
//   quorate.lock, identity, log/<sequence>.log, snapshots/<index>.snapshot and its attachments

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/entry/content_format.hpp"
#include "storage/directory/attachments.hpp"
#include "storage/directory/identity_slot.hpp"
#include "storage/disk.hpp"

namespace quorate::storage {

struct Paths {
  std::string data;  // dataDir: identity, lock, snapshots
  std::string log;   // dataLogDir: segments; the same as data by default
};

// Where damaged data is set aside: a data directory of its own, for the tools and for whoever has to rescue something.
[[nodiscard]] Paths set_aside_paths(const Paths& paths);
class DataDirectory;
// Whether something lies there. Yes, if that cannot be told.
[[nodiscard]] bool has_set_aside(const DataDirectory& directory);

// Moves like a value, but Wal and SnapshotWriter keep a reference to the one they were opened with: it outlives them
// and stays where it is meanwhile. `format` is that of the application whose entries and snapshots it holds.
class DataDirectory {
 public:
  // Touches no file. A start goes on with the following five steps, as far as its plan needs them.
  DataDirectory(const formats::ContentFormat& format, Disk& disk, Paths paths);
  // Creates dataDir and dataLogDir if they are missing, and locks them. Error: busy, if they are in use.
  Result<void> claim();
  // Reads the identity file, unless that was done before. Returns false if the directory is empty. Errors: corrupt if
  // the file is damaged, or is missing beside data; unsupported for a newer format.
  Result<bool> read_identity();
  // Error: refused, if the directory belongs to another server. NodeId{} accepts any server.
  [[nodiscard]] Result<void> check_owner(NodeId configured) const;
  // Writes the identity file of an empty directory. It ignores `fresh.starts`.
  Result<void> create(const Identity& fresh);
  // Stands in for a lost identity file, without writing. It takes the high halves of the cluster id and the incarnation
  // from a segment header or the bootstrap record. That is enough to rescue the data or set it aside, but not to serve.
  Result<void> infer_identity(NodeId node);

  // The following four combine those steps.
  // Claims the directory, and creates it with `fresh` if it is empty.
  static Result<DataDirectory> open(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                    const Identity& fresh, bool of_any_node = false);
  // Locks and reads an existing directory of any server. Error: not_found, if it is empty.
  static Result<DataDirectory> inspect(const formats::ContentFormat& format, Disk& disk, Paths paths);
  // Reads the directory without locking it. Returns nothing if it is empty.
  static Result<std::optional<DataDirectory>> peek(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                                   NodeId node);
  // Locks a directory whose identity file is lost, and infers the identity.
  static Result<DataDirectory> open_nameless(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                             NodeId node);

  // Before anything else is written: removes what an interrupted write left behind under a temporary name, and raises
  // the start counter, durably. `starts_seen` is the highest one that log and snapshots show
  // (Recovery::starts): above that of an identity that was restored from an older copy. `clock`, in milliseconds,
  // counts the starts of a cluster's servers; 0: this one has no others.
  Result<void> begin_start(std::uint64_t starts_seen, std::uint64_t clock = 0);
  [[nodiscard]] bool has_begun_start() const { return has_begun_start_; }
  // The cluster that this directory belongs to from now on, durable when it returns. It belonged to none yet.
  Result<void> join_cluster(std::uint64_t high, std::uint64_t low);
  // Gives up a restored backup that has never served: removes the snapshots, and makes the directory an empty one of
  // this cluster, with the same incarnation. Durable when it returns, and may be repeated after a crash.
  Result<void> trade_backup_for_cluster(std::uint64_t high, std::uint64_t low);
  // Everything in it is damaged, and others have it: what it holds is set aside, durably, in place of what was set
  // aside before, and the directory is a new one with the identity `fresh`, of the same server.
  Result<void> begin_anew(const Identity& fresh);

  [[nodiscard]] const Identity& identity() const { return slot_.identity; }
  [[nodiscard]] const Paths& paths() const { return paths_; }
  [[nodiscard]] const formats::ContentFormat& format() const { return *format_; }
  [[nodiscard]] Disk& disk() const { return *disk_; }
  [[nodiscard]] AttachmentKeeper& attachments() const { return *attachments_; }
  [[nodiscard]] bool is_new() const { return is_new_; }
  [[nodiscard]] std::string founding_path() const { return paths_.data + "/founding"; }
  [[nodiscard]] std::string log_directory() const { return paths_.log + "/log"; }
  // Keeps the segments that a start has cut out of the log.
  [[nodiscard]] std::string salvage_directory() const { return paths_.log + "/salvage"; }
  [[nodiscard]] std::string salvaged_snapshot_directory() const { return paths_.data + "/salvage"; }
  [[nodiscard]] std::string snapshot_directory() const { return paths_.data + "/snapshots"; }

  // The newest segment that was ever durable here; 0: the log was never begun. A log that ends earlier has lost its
  // end, one that is absent although it was begun is not "new" (R-119, K-104).
  [[nodiscard]] std::uint64_t newest_segment() const { return slot_.newest_segment; }
  // The names in one of its directories, sorted; none if it is not there (a crash while founding may lose its name).
  // Files of other programs are left out, so that nothing reads, moves or removes them.
  [[nodiscard]] Result<std::vector<std::string>> names_in(const std::string& directory) const;
  // An error that is final (F-309): this file of it, which this server has open, is not there any more.
  // `open`: what this server knows it by, which another file may have taken the place of.
  [[nodiscard]] Result<void> still_holds(const std::string& path, File* open = nullptr) const;
  // The same error if dataDir as a whole is another directory by now, whose files must not be replaced.
  [[nodiscard]] Result<void> check_in_place() const;
  // Durable when it returns. Called by whoever makes the segment, one thread at a time.
  Result<void> record_newest_segment(std::uint64_t sequence);

  // a start has cut off what may have been acknowledged, and no leader has said yet that nothing is missing.
  // Durable when it returns, for the starts to come.
  Result<void> record_doubt(bool is_in_doubt);
  [[nodiscard]] bool is_in_doubt() const { return slot_.is_in_doubt; }
  // a start is about to cut damage out of the log. `hard_state` is the newest that the log or the mark holds.
  Result<void> record_loss(const StoredLoss& loss, const raft::HardState& hard_state);
  // The log is complete again, which ends both kinds of doubt.
  Result<void> record_complete();
  [[nodiscard]] std::optional<StoredLoss> loss() const;
  // The segments before this number belong to a loss that an operator has accepted. 0: there is none.
  [[nodiscard]] Result<std::uint64_t> accepted_before() const;
  // whether every flush has to write the mark. That holds while a loss is recorded, and after the other call.
  [[nodiscard]] bool needs_current_mark() const { return may_be_mounted_over_ || loss().has_value(); }
  // The log has begun again in an empty dataLogDir, which a late volume may hide at any time. Call it during the start.
  void expect_late_mount() { may_be_mounted_over_ = true; }
  [[nodiscard]] bool expects_late_mount() const { return may_be_mounted_over_; }

  // It is missing if an earlier release ran here last. Any thread may call these four.
  [[nodiscard]] std::optional<LogMark> mark() const;
  // Durable when it returns, with one flush, or with two if it goes to both slots.
  Result<void> record_mark(const LogMark& mark, bool to_both_slots);
  // Takes only how far the log goes, unless a later end is known. Each call writes one slot, until both are current.
  Result<void> advance_mark(const LogMark& mark);
  // Reads the identity file from the disk, and writes a new one if it is damaged or gone. Returns what was wrong.
  Result<std::optional<std::string>> scrub_identity();
  // Only one slot verified at the start, so the mark may not be the newest one.
  [[nodiscard]] bool has_lost_slot() const { return slot_lost_; }

  // F-706: it was a copy when it was opened, as of a backup that was put back. What was promised since is missing, so
  // it is in doubt. A snapshot or an image of the whole file system does not show.
  [[nodiscard]] bool is_copy() const { return is_copy_; }

  [[nodiscard]] std::string identity_path() const { return paths_.data + "/identity"; }

 private:
  Result<void> lock();
  [[nodiscard]] Result<void> check_empty() const;
  Result<void> load();
  [[nodiscard]] std::uint64_t birth() const;
  Result<void> replace_identity_file();
  Result<void> write_slot();
  Result<void> write_both_slots();
  template <class Change>
  Result<void> record(Change change);
  Result<void> remove_leftovers();

  const formats::ContentFormat* format_ = nullptr;
  Disk* disk_ = nullptr;
  Paths paths_;
  // The log's thread, the mark's and the scrubber's all write the identity file.
  std::unique_ptr<std::mutex> writing_ = std::make_unique<std::mutex>();
  std::unique_ptr<AttachmentKeeper> attachments_ = std::make_unique<AttachmentKeeper>();
  IdentitySlot slot_;
  bool are_slots_equal_ = false;
  bool slot_lost_ = false;  // One of the two did not check: its start may have been the last one.
  std::unique_ptr<File> lock_;
  std::unique_ptr<File> log_lock_;  // Of a separate dataLogDir.
  std::unique_ptr<File> identity_file_;
  bool is_new_ = false;
  bool is_copy_ = false;
  bool has_begun_start_ = false;
  bool may_be_mounted_over_ = false;
};

}  // namespace quorate::storage
