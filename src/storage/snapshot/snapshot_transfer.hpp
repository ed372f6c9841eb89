#pragma once

// Snapshots on their way between servers: parts of a file that is read, and the file that parts are put
// together in. Each object belongs to one thread, a background one: its calls wait for the disk.
//
// A snapshot with attachments travels as one run of bytes: a preamble with the length of the snapshot's file, that
// file, and then the attachments in the order of their list.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "raft/common/messages.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/snapshot/snapshots.hpp"

namespace quorate::storage {

// Reads parts of snapshots. The files it is asked about stay open, so that a purge takes their names and not what a
// transfer still needs; those of the two newest transfers, as many as a leader has under way.
//
// No byte is sent before it has verified, because a follower could only refuse a damaged file again and again. The file
// is verified as it is sent, so that the first part does not wait for the last one.
class SnapshotSender {
 public:
  // Keeps a reference to `directory`.
  explicit SnapshotSender(DataDirectory& directory) : directory_(&directory) {}

  // The part that was asked for, `bytes_max` long at most. Of another snapshot from its beginning on if the one under
  // way is not known here any more, or turns out to be damaged. nullopt: there is none that checks. Term and sender's
  // term are the core's to fill in. Errors: io, corrupt (what was whole when it was opened is so no more).
  Result<std::optional<raft::SnapshotChunk>> read(const raft::SnapshotRead& wanted, std::size_t bytes_max);
  // Leadership is over: the files are closed.
  void close() {
    open_.clear();
    damaged_.clear();
  }

 private:
  struct Open {
    raft::SnapshotId id;
    std::uint64_t bytes = 0;  // Of all that is sent.
    std::string preamble = {};
    std::unique_ptr<File> file;
    std::uint64_t file_end = 0;
    std::map<std::uint64_t, std::string> attachments = {};  // The paths of those that are not empty, by their ends.
    AttachmentKeeper::Hold hold = nullptr;
    SnapshotScan scan;  // Empty once the whole file has verified.
    std::uint64_t verified = 0;
  };
  Result<Open*> find(const raft::SnapshotRead& wanted, Index below);
  Result<Open*> open_newest(Index below);
  static Result<void> verify_up_to(Open& open, std::uint64_t end);
  Result<void> add_attachments(Open& open, const SnapshotFile& file);
  Result<raft::SnapshotChunk> read_part(const Open& open, std::uint64_t offset, std::size_t bytes_max);

  DataDirectory* directory_;
  std::vector<Open> open_;  // The one used last at the end.
  std::set<Index> damaged_;
};

class AttachmentIntake;

// Puts the parts of one snapshot at a time together, in a file that is no snapshot yet: a start removes it. Memory is
// bounded by a part.
class SnapshotReceiver {
 public:
  // Keeps a reference to `directory`.
  explicit SnapshotReceiver(DataDirectory& directory);
  SnapshotReceiver(const SnapshotReceiver&) = delete;
  SnapshotReceiver& operator=(const SnapshotReceiver&) = delete;
  ~SnapshotReceiver();

  // Adds a part; one at offset 0 begins anew. Returns up to where the file is there now. Errors, after which nothing is
  // staged: invalid (it does not continue what is staged), no_space; any other one is final.
  Result<std::uint64_t> write(const raft::SnapshotWrite& part);

  // Checks the whole file: every block, the digest, that it is the snapshot that was announced, and of this cluster;
  // delivers its items to `sink` (an empty one: nobody wants them), and makes its content durable. Errors, after
  // which nothing is staged: corrupt, invalid, unsupported (a newer version wrote it); io is final.
  Result<formats::SnapshotHeader> verify(const raft::SnapshotId& id, const formats::SnapshotSink& sink,
                                         const Executor& executor);
  // For Wal::take_install(), after verify(). The file is the log's from then on.
  [[nodiscard]] std::string take_staged();
  // The log had no space for it: it is removed.
  void take_back();
  // Removes what is staged.
  void discard();

 private:
  [[nodiscard]] std::string path() const { return directory_->snapshot_directory() + "/incoming.tmp"; }
  Result<void> begin(const raft::SnapshotWrite& part);
  Result<void> store(std::uint64_t offset, ByteView bytes);
  Result<void> begin_attachments();
  Result<formats::SnapshotHeader> check(const raft::SnapshotId& id, const formats::SnapshotSink& sink,
                                        const Executor& executor);

  DataDirectory* directory_;
  raft::SnapshotId id_;
  std::unique_ptr<File> file_;    // Open while parts are added.
  bool is_staged_ = false;        // The file exists.
  std::uint64_t file_start_ = 0;  // In the bytes that are sent, as is the next one.
  std::uint64_t file_end_ = 0;
  std::unique_ptr<AttachmentIntake> intake_;
  AttachmentKeeper::Hold hold_;  // It lasts until discard(), because the log renames the file on another thread.
  std::uint64_t total_ = 0;
  std::uint64_t stored_ = 0;
  std::uint64_t unsynced_ = 0;
};

}  // namespace quorate::storage
