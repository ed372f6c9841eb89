#pragma once

// Transfers snapshots between servers. SnapshotSender reads a snapshot in chunks, and SnapshotReceiver
// assembles the chunks into a file. Their calls block on the disk, so each object belongs to one
// background thread.
//
// A snapshot with attachments is sent as one stream of bytes: a preamble with the length of the snapshot file, that
// file, and then the attachments in the order of their list.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "replicated_log/raft/common/messages.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

// Reads chunks of snapshots. It keeps the two most recently used files open, because a leader runs at most two
// transfers. A transfer can therefore go on after a purge has deleted its file.
//
// Every byte is verified before it is sent, because a follower could only reject a damaged file again and again. The
// verification proceeds with the transfer, so the first chunk does not wait for the whole file.
class SnapshotSender {
 public:
  // Keeps a reference to `directory`.
  explicit SnapshotSender(DataDirectory& directory) : directory_(&directory) {}

  // Returns the requested chunk, with at most `bytes_max` bytes. If the requested snapshot is no longer open or turns
  // out to be damaged, it returns the first chunk of another one. Returns nothing if there is no valid snapshot. The
  // Raft core fills in `term` and `id.sender_term`. Errors: io, and corrupt if a file has shrunk since it was opened.
  Result<std::optional<raft::SnapshotChunk>> read(const raft::SnapshotRead& wanted, std::size_t bytes_max);
  // Closes all files. Call it when this server is no longer the leader.
  void close() {
    open_.clear();
    damaged_.clear();
  }

 private:
  struct Open {
    raft::SnapshotId id;
    std::uint64_t bytes = 0;  // The size of the whole transfer, including the preamble and the attachments.
    std::string preamble = {};
    std::unique_ptr<File> file;
    std::uint64_t file_end = 0;
    // The paths of the nonempty attachments, keyed by the offset at which each ends in the transfer.
    std::map<std::uint64_t, std::string> attachments = {};
    AttachmentKeeper::Hold hold = nullptr;
    SnapshotScan scan;  // It is empty once the whole snapshot has been verified.
    std::uint64_t verified = 0;
  };
  Result<Open*> find(const raft::SnapshotRead& wanted, Index below);
  Result<Open*> open_newest(Index below);
  static Result<void> verify_up_to(Open& open, std::uint64_t end);
  Result<void> add_attachments(Open& open, const SnapshotFile& file);
  Result<raft::SnapshotChunk> read_part(const Open& open, std::uint64_t offset, std::size_t bytes_max);

  DataDirectory* directory_;
  std::vector<Open> open_;  // The most recently used file comes last.
  std::set<Index> damaged_;
};

class AttachmentIntake;

// Assembles the chunks of one snapshot at a time in a temporary file, which a start removes. It holds only one chunk in
// memory.
class SnapshotReceiver {
 public:
  // Keeps a reference to `directory`.
  explicit SnapshotReceiver(DataDirectory& directory);
  ~SnapshotReceiver();

  // Stores a chunk, and returns the number of bytes received so far. A chunk at offset 0 begins a new transfer.
  //
  // Every error discards the transfer. Errors: invalid if the chunk does not follow the previous one, and no_space. Any
  // other error is fatal.
  Result<std::uint64_t> write(const raft::SnapshotWrite& part);

  // Verifies the received file, delivers its items to `sink`, which may be empty, and syncs the file. It checks every
  // block and the digest, and that the snapshot matches `id` and belongs to this cluster.
  //
  // Every error discards the transfer. Errors: corrupt; invalid; unsupported if a newer version wrote the snapshot; io,
  // which is fatal.
  Result<formats::SnapshotHeader> verify(const raft::SnapshotId& id, const formats::SnapshotSink& sink,
                                         const Executor& executor);
  // Returns the path of the verified file, for Wal::take_install(). The log owns the file from then on.
  [[nodiscard]] std::string take_staged();
  // Takes the file back and removes it. Call this if the install has failed for lack of space.
  void take_back();
  // Abandons the transfer, and removes its files.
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
  std::unique_ptr<File> file_;  // It is open while chunks arrive.
  bool is_staged_ = false;      // The temporary file exists, and this object owns it.
  // The offsets at which the snapshot file starts and ends within the transfer.
  std::uint64_t file_start_ = 0;
  std::uint64_t file_end_ = 0;
  std::unique_ptr<AttachmentIntake> intake_;
  // Protects the attachments until discard(), because the log renames the snapshot on another thread.
  AttachmentKeeper::Hold hold_;
  std::uint64_t total_ = 0;
  std::uint64_t stored_ = 0;
  std::uint64_t unsynced_ = 0;
};

}  // namespace quorate::storage
