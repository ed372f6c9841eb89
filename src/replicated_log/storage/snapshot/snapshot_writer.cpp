#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/segment/segment.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/ensure.hpp"

namespace quorate::storage {
namespace {

constexpr std::size_t buffer_bytes = 8U << 20;
// The file is synced after this many bytes, because one sync of hundreds of megabytes would stall the log's syncs.
constexpr std::uint64_t written_unsynced_bytes_max = 4U << 20;
// Each piece of this size goes to the disk once it is complete, so that a flush of the log waits behind one piece at
// most, and not behind all that a sync has to write.
constexpr std::uint64_t write_back_bytes = 256U << 10;

// Whether another program has deleted the file. That is not a disk failure.
bool was_removed(const Error& error) {
  return error.code == ErrorCode::not_found;
}
std::unexpected<Error> removed(const std::string& path) {
  return failure(ErrorCode::refused, path + " was removed while it was being written");
}

}  // namespace

// Attaches the application's files to one snapshot, by creating hard links. Each file is synced before it is
// linked.
//
// A file that is already attached to a snapshot is not read again. Its checksum is taken from the existing link's name,
// because a new checksum would hide any damage that has occurred since.
class AttachmentLinker {
 public:
  AttachmentLinker(DataDirectory& directory, Index snapshot, formats::AttachedFiles attached)
      : directory_(directory), snapshot_(snapshot), attached_(std::move(attached)) {}

  [[nodiscard]] bool is_done() const { return list_.size() == attached_.files.size(); }
  [[nodiscard]] const std::vector<formats::Attachment>& list() const { return list_; }

  // Reads one piece, or links one file.
  Result<void> step() {
    if (Result<void> found = known_ ? Result<void>() : find_known(); !found) {
      return found;
    }
    const std::string& path = attached_.files[list_.size()].path;
    if (!current_) {
      const Result<std::uint64_t> inode = try_twice([&] { return directory_.disk().inode_of(path); });
      auto opened = inode ? FileChecksum::open(directory_.disk(), path) : std::unexpected(inode.error());
      if (!opened) {
        return was_removed(opened.error()) ? removed(path) : std::unexpected(opened.error());
      }
      if (const auto found = known_->find(*inode); found != known_->end()) {
        return link(opened->bytes(), found->second);
      }
      current_ = std::move(*opened);
    }
    if (const Result<std::uint64_t> read = current_->step(); !read || !current_->is_done()) {
      return read ? Result<void>() : std::unexpected(read.error());
    }
    const FileChecksum whole = *std::exchange(current_, std::nullopt);
    const Result<void> synced = whole.file().sync();
    return synced ? link(whole.bytes(), whole.value()) : synced;
  }

 private:
  Result<void> find_known() {
    const Result<std::vector<formats::AttachmentId>> ids = list_attachments(directory_);
    if (!ids) {
      return failure(ErrorCode::refused, ids.error().message);
    }
    known_.emplace();
    for (const formats::AttachmentId& id : *ids) {
      const auto inode = try_twice([&] { return directory_.disk().inode_of(attachment_path(directory_, id)); });
      if (inode) {
        known_->try_emplace(*inode, id.checksum);
      } else if (!was_removed(inode.error())) {
        return failure(ErrorCode::refused, inode.error().message);
      }
    }
    return {};
  }

  // Links the next file. The link's name may already exist if a snapshot with the same index is being rewritten. If it
  // refers to another file, it is replaced, because that file may be damaged.
  Result<void> link(std::uint64_t bytes, std::uint64_t checksum) {
    Disk& disk = directory_.disk();
    const formats::AttachedFile& file = attached_.files[list_.size()];
    const std::string path =
        attachment_path(directory_, {.snapshot = snapshot_, .position = list_.size(), .checksum = checksum});
    list_.push_back({.name = file.name, .bytes = bytes, .checksum = checksum});
    Result<void> done = disk.link(file.path, path);
    if (done || done.error().code != ErrorCode::invalid) {
      return done || !was_removed(done.error()) ? done : removed(file.path);
    }
    const Result<std::uint64_t> present = disk.inode_of(path);
    if (const Result<std::uint64_t> own = disk.inode_of(file.path); !present || (own && *own == *present)) {
      return present ? Result<void>() : failure(ErrorCode::refused, done.error().message);
    }
    const std::string temporary = path + ".tmp";
    (void)disk.remove(temporary);
    done = disk.link(file.path, temporary);
    return done ? disk.rename(temporary, path) : done;
  }

  DataDirectory& directory_;
  Index snapshot_;
  formats::AttachedFiles attached_;
  std::optional<std::map<std::uint64_t, std::uint64_t>> known_;  // Checksums by inode.
  std::optional<FileChecksum> current_;
  std::vector<formats::Attachment> list_;
};

struct SnapshotWriter::State {
  DataDirectory* directory = nullptr;
  std::string path;
  std::string temporary;
  Index index{};
  bool has_list = false;
  bool is_log_synced = true;

  // These fields belong to the event loop.
  std::string block;
  std::uint64_t items = 0;

  // Both threads use these fields, under the mutex. At most a few hundred blocks of 256 KiB pass through per second.
  mutable std::mutex mutex;
  std::deque<std::string> blocks;
  std::size_t queued_bytes = 0;
  bool ended = false;

  // These fields belong to the worker thread, except that the event loop sets `linker` before it sets `ended`.
  std::optional<AttachmentLinker> linker;
  AttachmentKeeper::Hold hold;
  std::unique_ptr<File> file;
  bool is_left_behind = false;  // The temporary file exists, and has not been renamed yet.
  std::string header;           // The encoded header, which is cleared once it has been written.
  std::string encoded;
  formats::SnapshotFooter footer;
  std::uint64_t offset = 0;
  std::uint64_t unsynced = 0;
  bool finished = false;

  void queue_block() {
    const std::scoped_lock lock(mutex);
    queued_bytes += block.size();
    blocks.push_back(std::move(block));
    block = {};
  }
  Result<void> append(ByteView bytes);
  Result<void> begin();
  Result<void> write_block(ByteView raw);
  Result<void> write_list();
  Result<void> finish();
  Result<bool> go_on(bool all_queued, ByteView next_block);
  void discard();
};

// Removes the files of an unfinished snapshot, to free their space.
void SnapshotWriter::State::discard() {
  file.reset();
  if (is_left_behind) {
    is_left_behind = false;
    // If this fails too, the next start removes it.
    (void)directory->disk().remove(temporary);
    directory->attachments().give_up(*directory, index, hold);
  }
}

Result<void> SnapshotWriter::State::append(ByteView bytes) {
  if (auto written = file->write(offset, bytes); !written) {
    return written;
  }
  const std::uint64_t started = offset - (offset % write_back_bytes);
  offset += bytes.size();
  if (const std::uint64_t complete = offset - (offset % write_back_bytes); complete > started) {
    file->start_write_back(started, complete - started);
  }
  unsynced += bytes.size();
  if (unsynced >= written_unsynced_bytes_max) {
    unsynced = 0;
    return file->sync();
  }
  return {};
}

Result<void> SnapshotWriter::State::begin() {
  ensure(!header.empty(), "work() is not called after an error");
  Disk& disk = directory->disk();
  // If dataLogDir is separate, the log's flushes do not notice that dataDir was moved. A snapshot written at the old
  // path would then release segments that the moved directory still needs.
  if (auto held = directory->still_holds(directory->identity_path()); !held) {
    return held;
  }
  if (auto placed = directory->check_in_place(); !placed) {
    return placed;
  }
  // A failed attempt may have left its file. If the removal fails, open() reports the error.
  if (const auto left = disk.exists(temporary); left && *left) {
    (void)disk.remove(temporary);
  }
  auto created = disk.open(temporary, Disk::Open::create_new);
  if (!created && was_removed(created.error())) {
    // The snapshot directory was deleted with all older snapshots, so this one is urgently needed.
    if (auto made = disk.make_directory(directory->snapshot_directory()); !made) {
      return made;
    }
    created = disk.open(temporary, Disk::Open::create_new);
  }
  if (!created) {
    const bool is_full = created.error().code == ErrorCode::no_space;
    return failure(is_full ? ErrorCode::no_space : ErrorCode::refused, created.error().message);
  }
  file = std::move(*created);
  is_left_behind = true;
  hold = has_list ? directory->attachments().hold(index) : nullptr;
  footer.digest = formats::extend_digest(0, header);
  return append(std::exchange(header, {}));
}

Result<void> SnapshotWriter::State::write_block(ByteView raw) {
  encoded.clear();
  formats::encode_block(encoded, raw);
  footer.digest = formats::extend_digest(footer.digest, encoded);
  ++footer.blocks;
  return append(encoded);
}

// Writes the list of attachments, and makes their names durable before the snapshot is renamed.
Result<void> SnapshotWriter::State::write_list() {
  encoded.clear();
  formats::encode_attachments(encoded, linker->list());
  linker.reset();
  footer.digest = formats::extend_digest(footer.digest, encoded);
  const Result<void> written = append(encoded);
  return written ? directory->disk().sync_directory(directory->snapshot_directory()) : written;
}

// Writes the footer, syncs the file, renames it and syncs the directory. Only then may anything rely on the snapshot
//
Result<void> SnapshotWriter::State::finish() {
  if (auto listed = linker ? write_list() : Result<void>(); !listed) {
    return listed;
  }
  footer.items = items;
  footer.file_bytes = offset + formats::snapshot_footer_bytes;
  encoded.clear();
  formats::encode_snapshot_footer(encoded, footer);
  ensure(encoded.size() == formats::snapshot_footer_bytes, "a footer has a fixed width");
  if (auto written = append(encoded); !written) {
    return written;
  }
  if (auto synced = file->sync(); !synced) {
    return synced;
  }
  file.reset();
  if (!is_log_synced) {
    // Otherwise a power failure could leave a log that ends before the snapshot, which a start treats as damage
    //
    if (auto synced = sync_newest_segment(*directory); !synced) {
      return synced;
    }
  }
  const bool replaces_one = directory->disk().exists(path).value_or(true);
  if (auto renamed = directory->disk().rename(temporary, path); !renamed) {
    return was_removed(renamed.error()) ? removed(temporary) : renamed;
  }
  is_left_behind = false;
  if (auto synced = directory->disk().sync_directory(directory->snapshot_directory()); !synced) {
    // The rename may not be durable. Remove the file, or the log could be purged because of it. If the file
    // reappears after a crash, it is complete and does no harm.
    //
    // A file that has replaced another snapshot must stay, because the log may already have been purged for that one.
    if (!replaces_one && directory->disk().remove(path) && is_environmental(synced.error())) {
      return synced;
    }
    return was_removed(synced.error()) ? removed(path) : failure(ErrorCode::io, synced.error().message);
  }
  finished = true;
  return {};
}

Result<bool> SnapshotWriter::State::go_on(bool all_queued, ByteView next_block) {
  if (finished) {
    return false;
  }
  if (file == nullptr) {
    if (auto begun = begin(); !begun) {
      return std::unexpected(begun.error());
    }
  }
  if (!next_block.empty()) {
    if (auto written = write_block(next_block); !written) {
      return std::unexpected(written.error());
    }
    return true;
  }
  if (!all_queued) {
    return true;
  }
  if (linker && !linker->is_done()) {
    const Result<void> linked = linker->step();
    return linked ? Result<bool>(true) : std::unexpected(linked.error());
  }
  if (auto done = finish(); !done) {
    return std::unexpected(done.error());
  }
  return false;
}

SnapshotWriter::SnapshotWriter(DataDirectory& directory, const formats::SnapshotHeader& header, bool is_log_synced)
    : state_(std::make_unique<State>()) {
  state_->directory = &directory;
  state_->path = snapshot_path(directory, header.point.index);
  state_->temporary = state_->path + ".tmp";
  state_->index = header.point.index;
  state_->has_list = header.version == formats::snapshot_version_with_attachments;
  state_->is_log_synced = is_log_synced;
  formats::encode_snapshot_header(state_->header, header);
}

SnapshotWriter::~SnapshotWriter() {
  state_->discard();
}

void SnapshotWriter::add(ByteView item) {
  State& state = *state_;
  ensure(!state.ended, "no item is added after end()");
  if (state.block.capacity() == 0) {
    state.block.reserve(formats::snapshot_block_bytes + 4096);
  }
  state.block.append(item);
  ++state.items;
  if (state.block.size() >= formats::snapshot_block_bytes) {
    state.queue_block();
  }
}

void SnapshotWriter::end(formats::AttachedFiles attached) {
  State& state = *state_;
  ensure(!state.ended, "a snapshot ends once");
  ensure(state.has_list || attached.files.empty(), "files are attached only if the header's version allows it");
  if (state.has_list) {
    state.linker.emplace(*state.directory, state.index, std::move(attached));
  }
  if (!state.block.empty()) {
    state.queue_block();
  }
  const std::scoped_lock lock(state.mutex);
  state.ended = true;
}

bool SnapshotWriter::is_full() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->queued_bytes >= buffer_bytes;
}

bool SnapshotWriter::is_overfull() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->queued_bytes >= 8 * buffer_bytes;
}

bool SnapshotWriter::has_room() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->queued_bytes < buffer_bytes / 2;
}

bool SnapshotWriter::has_work() const {
  const std::scoped_lock lock(state_->mutex);
  return !state_->blocks.empty() || state_->ended;
}

Result<bool> SnapshotWriter::work() {
  State& state = *state_;
  std::string block;
  bool ended = false;
  {
    const std::scoped_lock lock(state.mutex);
    ended = state.ended;
    if (!state.blocks.empty()) {
      block = std::move(state.blocks.front());
      state.blocks.pop_front();
    }
  }
  auto more = state.go_on(ended, block);
  if (!more) {
    state.discard();
  }
  // The block is counted until it has been written, because it takes memory until then.
  const std::scoped_lock lock(state.mutex);
  state.queued_bytes -= block.size();
  return more;
}

}  // namespace quorate::storage
