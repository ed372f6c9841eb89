#include "replicated_log/storage/snapshot/snapshot_transfer.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "support/base/ensure.hpp"

namespace quorate::storage {
namespace {

constexpr std::size_t open_files_max = 2;
constexpr std::string_view preamble_mark{"QUORATT\0", 8};
constexpr std::size_t preamble_bytes = preamble_mark.size() + sizeof(std::uint64_t);
// The file is synced after this many bytes, because one sync of hundreds of megabytes would stall the log's syncs.
constexpr std::uint64_t unsynced_bytes_max = 4U << 20;

bool is_same(const raft::SnapshotId& a, const raft::SnapshotId& b) {
  return a.point == b.point && a.configuration == b.configuration;  // The sender's term does not matter.
}

}  // namespace

// Stores the attachments of an incoming snapshot. Each is verified and synced before it gets its final name.
class AttachmentIntake {
 public:
  AttachmentIntake(DataDirectory& directory, Index snapshot, std::vector<formats::Attachment> list)
      : directory_(directory), snapshot_(snapshot), list_(std::move(list)) {}

  // Stores the next bytes of the transfer. In total, they must not exceed the sizes in the list.
  Result<void> add(ByteView bytes) {
    Result<void> done;
    while (done && position_ < list_.size()) {
      const std::size_t piece_bytes =
          std::min<std::uint64_t>(formats::attachment_piece_bytes, list_[position_].bytes - stored_);
      const ByteView taken = bytes.substr(0, piece_bytes - piece_.size());
      piece_.append(taken);
      bytes.remove_prefix(taken.size());
      if (piece_.size() < piece_bytes) {
        break;
      }
      done = write_piece();
    }
    return done;
  }

 private:
  Result<void> write_piece() {
    Disk& disk = directory_.disk();
    const formats::Attachment& listed = list_[position_];
    const std::string path =
        attachment_path(directory_, {.snapshot = snapshot_, .position = position_, .checksum = listed.checksum});
    const std::string temporary = path + ".tmp";
    if (!file_) {
      (void)disk.remove(temporary);  // An earlier attempt may have left this file.
      Result<std::unique_ptr<File>> created = disk.open(temporary, Disk::Open::create_new);
      if (!created) {
        return std::unexpected(created.error());
      }
      file_ = std::move(*created);
    }
    Result<void> done = file_->write(stored_, piece_);
    checksum_ = piece_.empty() ? checksum_ : formats::extend_digest(checksum_, piece_);
    stored_ += piece_.size();
    piece_.clear();
    const bool is_whole = stored_ == listed.bytes;
    if (done && (is_whole || stored_ % unsynced_bytes_max == 0)) {
      done = file_->sync();
    }
    if (!done || !is_whole) {
      return done;
    }
    if (checksum_ != listed.checksum) {
      return failure(ErrorCode::invalid, fmt::format("the attachment {} fails its checksum", listed.name));
    }
    file_.reset();
    stored_ = checksum_ = 0;
    ++position_;
    return disk.rename(temporary, path);
  }

  DataDirectory& directory_;
  Index snapshot_;
  std::vector<formats::Attachment> list_;
  std::size_t position_ = 0;  // The position in `list_` of the current attachment, which the fields below describe.
  std::unique_ptr<File> file_;
  std::uint64_t stored_ = 0;
  std::uint64_t checksum_ = 0;
  std::string piece_;
};

Result<SnapshotSender::Open*> SnapshotSender::open_newest(Index below) {
  const auto files = list_snapshots(*directory_);
  if (!files) {
    return std::unexpected(files.error());
  }
  for (const SnapshotFile& file : *files) {
    if (file.index >= below || damaged_.contains(file.index)) {
      continue;
    }
    const auto known = std::ranges::find(open_, file.index, [](const Open& open) { return open.id.point.index; });
    if (known != open_.end()) {
      std::rotate(known, known + 1, open_.end());
      return &open_.back();
    }
    const auto header = read_snapshot_header(*directory_, file);
    Result<SnapshotScan> scan = scan_snapshot(*directory_, file, false);
    if (!header || !scan) {
      continue;
    }
    auto handle = directory_->disk().open(file.path, Disk::Open::existing);
    if (!handle) {
      return std::unexpected(handle.error());
    }
    const auto bytes = (*handle)->size();
    if (!bytes) {
      return std::unexpected(bytes.error());
    }
    Open open{.id = {.sender_term = Term{}, .point = header->point, .configuration = header->configuration_entry},
              .bytes = *bytes,
              .file = std::move(*handle),
              .file_end = *bytes,
              .scan = std::move(*scan)};
    if (header->version == formats::snapshot_version_with_attachments && !add_attachments(open, file)) {
      continue;
    }
    if (open_.size() == open_files_max) {
      open_.erase(open_.begin());
    }
    return &open_.emplace_back(std::move(open));
  }
  return nullptr;
}

// A snapshot may have more attachments than a process can keep open. So a Hold protects them, and each is opened when
// it is read.
Result<void> SnapshotSender::add_attachments(Open& open, const SnapshotFile& file) {
  open.hold = directory_->attachments().hold(file.index);
  const auto list = read_attachments(*directory_, file);
  if (!list || !*list) {
    return failure(ErrorCode::corrupt, file.path + " has no list of attachments");
  }
  open.preamble = preamble_mark;
  formats::Packer(open.preamble).write_fixed64(open.bytes);
  open.file_end = open.bytes += preamble_bytes;
  formats::AttachmentId id{.snapshot = file.index};
  for (const formats::Attachment& attachment : **list) {
    id.checksum = attachment.checksum;
    if (attachment.bytes > 0) {
      open.attachments.emplace(open.bytes += attachment.bytes, attachment_path(*directory_, id));
    }
    ++id.position;
  }
  return {};
}

Result<SnapshotSender::Open*> SnapshotSender::find(const raft::SnapshotRead& wanted, Index below) {
  if (wanted.id) {
    const auto found = std::ranges::find_if(open_, [&](const Open& open) { return is_same(open.id, *wanted.id); });
    if (found != open_.end() && wanted.offset < found->bytes) {
      std::rotate(found, found + 1, open_.end());
      return &open_.back();
    }
  }
  return open_newest(below);
}

Result<std::optional<raft::SnapshotChunk>> SnapshotSender::read(const raft::SnapshotRead& wanted,
                                                                std::size_t bytes_max) {
  ensure(bytes_max > 0, "a chunk has at least one byte");
  bool has_retried = false;
  for (Index below{UINT64_MAX};;) {
    const auto found = find(wanted, below);
    if (!found) {
      return std::unexpected(found.error());
    }
    if (*found == nullptr) {
      return std::optional<raft::SnapshotChunk>{};
    }
    Open& open = **found;
    const bool goes_on = wanted.id && is_same(open.id, *wanted.id) && wanted.offset < open.bytes;
    const std::uint64_t offset = goes_on ? wanted.offset : 0;
    const Result<void> verified = verify_up_to(open, offset + std::min<std::uint64_t>(bytes_max, open.bytes));
    if (verified) {
      return read_part(open, offset, bytes_max);
    }
    if (is_damage(verified.error())) {
      damaged_.insert(open.id.point.index);
    }
    // The next attempt takes an older snapshot. But a transfer that was under way first looks at all files once more,
    // because a newer one may have appeared.
    below = goes_on && !std::exchange(has_retried, true) ? below : open.id.point.index;
    open_.pop_back();
  }
}

Result<void> SnapshotSender::verify_up_to(Open& open, std::uint64_t end) {
  while (open.scan && open.verified < end) {
    const Result<std::uint64_t> more = open.scan();
    if (!more) {
      return std::unexpected(more.error());
    }
    open.verified += *more;
    if (*more == 0) {
      open.scan = nullptr;
    }
  }
  return {};
}

// Reads one chunk. A chunk never spans two files.
Result<raft::SnapshotChunk> SnapshotSender::read_part(const Open& open, std::uint64_t offset, std::size_t bytes_max) {
  raft::SnapshotChunk chunk{.term = {}, .id = open.id, .offset = offset, .total = open.bytes, .bytes = {}};
  if (offset < open.preamble.size()) {
    chunk.bytes = Blob::copy(ByteView(open.preamble).substr(offset));
    return chunk;
  }
  std::uint64_t start = open.preamble.size();
  std::uint64_t end = open.file_end;
  Result<std::unique_ptr<File>> attachment = nullptr;
  if (offset >= end) {
    const auto found = open.attachments.upper_bound(offset);
    start = found == open.attachments.begin() ? end : std::prev(found)->first;
    end = found->first;
    attachment = directory_->disk().open(found->second, Disk::Open::for_reading);
  }
  if (!attachment) {
    return std::unexpected(attachment.error());
  }
  std::string bytes(static_cast<std::size_t>(std::min<std::uint64_t>(bytes_max, end - offset)), '\0');
  const auto got = (*attachment ? *attachment : open.file)->read(offset - start, bytes);
  if (!got) {
    return std::unexpected(got.error());
  }
  if (*got != bytes.size()) {
    return failure(ErrorCode::corrupt, fmt::format("the snapshot at entry {} was truncated while it was being read",
                                                   raw(open.id.point.index)));
  }
  chunk.bytes = Blob::adopt(std::move(bytes));
  return chunk;
}

SnapshotReceiver::SnapshotReceiver(DataDirectory& directory) : directory_(&directory) {}

SnapshotReceiver::~SnapshotReceiver() {
  discard();
}

void SnapshotReceiver::discard() {
  const Index index = std::exchange(id_, {}).point.index;
  file_.reset();
  intake_.reset();
  stored_ = 0;
  total_ = 0;
  if (std::exchange(is_staged_, false)) {
    // If this fails, the next start or the next transfer removes the file.
    (void)directory_->disk().remove(path());
    directory_->attachments().give_up(*directory_, index, hold_);
  }
  hold_.reset();
}

Result<void> SnapshotReceiver::begin(const raft::SnapshotWrite& part) {
  discard();
  if (const auto left = directory_->disk().exists(path()); left && *left) {
    if (auto removed = directory_->disk().remove(path()); !removed) {
      return removed;
    }
  }
  const auto free = directory_->disk().free_bytes(directory_->snapshot_directory());
  if (free && *free < part.total) {
    return failure(
        ErrorCode::no_space,
        fmt::format(
            "it needs {} bytes, but {} has {} free; free some space, for example by deleting quarantined files in {}",
            part.total, directory_->snapshot_directory(), *free, set_aside_paths(directory_->paths()).data));
  }
  auto file = directory_->disk().open(path(), Disk::Open::create_new);
  if (!file) {
    return std::unexpected(file.error());
  }
  file_ = std::move(*file);
  is_staged_ = true;
  id_ = part.id;
  total_ = part.total;
  unsynced_ = 0;
  const ByteView first = part.bytes.view();
  const bool has_preamble = first.size() >= preamble_bytes && first.starts_with(preamble_mark);
  file_start_ = has_preamble ? preamble_bytes : 0;
  file_end_ = total_;
  if (has_preamble) {
    const auto file_bytes = formats::get_little<std::uint64_t>(first.data() + preamble_mark.size());
    file_end_ = file_start_ + std::min(file_bytes, total_ - file_start_);
    hold_ = directory_->attachments().hold(id_.point.index);
  }
  return {};
}

Result<void> SnapshotReceiver::store(std::uint64_t offset, ByteView bytes) {
  const std::uint64_t end = offset + bytes.size();
  const std::uint64_t from = std::clamp(file_start_, offset, end);
  const std::uint64_t to = std::clamp(file_end_, offset, end);
  if (from < to) {
    unsynced_ += to - from;
    if (auto written = file_->write(from - file_start_, bytes.substr(from - offset, to - from)); !written) {
      return written;
    }
  }
  if (!hold_ || end < file_end_) {
    return {};
  }
  if (auto begun = intake_ ? Result<void>() : begin_attachments(); !begun) {
    return begun;
  }
  return intake_->add(bytes.substr(to - offset));
}

Result<void> SnapshotReceiver::begin_attachments() {
  auto list = read_attachments(*directory_, {.path = path(), .index = id_.point.index});
  if (!list) {
    const bool is_of_disk = is_unreadable(list.error()) || is_environmental(list.error());
    return failure(is_of_disk ? list.error().code : ErrorCode::invalid, list.error().message);
  }
  std::uint64_t end = file_end_;
  for (const formats::Attachment& attachment : list->value_or(std::vector<formats::Attachment>())) {
    end += attachment.bytes;
  }
  if (!*list || end != total_) {
    return failure(ErrorCode::invalid, "the attachments that are sent differ from the snapshot's list");
  }
  intake_ = std::make_unique<AttachmentIntake>(*directory_, id_.point.index, std::move(**list));
  return {};
}

Result<std::uint64_t> SnapshotReceiver::write(const raft::SnapshotWrite& part) {
  ensure(part.bytes.size() <= part.total && part.offset <= part.total - part.bytes.size(),
         "a chunk lies within the snapshot's total size");
  Result<void> done;
  if (part.offset == 0) {
    done = begin(part);
  } else if (file_ == nullptr || part.id != id_ || part.total != total_ || part.offset != stored_) {
    done = failure(
        ErrorCode::invalid,
        fmt::format("the chunk at offset {} of the snapshot at entry {} does not follow the {} bytes received so far",
                    part.offset, raw(part.id.point.index), stored_));
  }
  if (done) {
    done = store(part.offset, part.bytes.view());
  }
  if (done && unsynced_ >= unsynced_bytes_max) {
    unsynced_ = 0;
    done = file_->sync();
  }
  if (!done) {
    discard();
    return std::unexpected(done.error());
  }
  stored_ = part.offset + part.bytes.size();
  return stored_;
}

Result<formats::SnapshotHeader> SnapshotReceiver::check(const raft::SnapshotId& id, const formats::SnapshotSink& sink,
                                                        const Executor& executor) {
  if (file_ == nullptr || id != id_ || stored_ != total_) {
    return failure(ErrorCode::invalid, "the snapshot to install is incomplete");
  }
  auto header = load_snapshot(*directory_, SnapshotFile{.path = path(), .index = id.point.index, .bytes = total_}, sink,
                              executor);
  if (!header) {
    return header;
  }
  if (header->point != id.point || header->configuration_entry != id.configuration) {
    return failure(ErrorCode::corrupt,
                   fmt::format("received the snapshot at entry {} of term {}, but a different one was announced",
                               raw(header->point.index), raw(header->point.term)));
  }
  if (is_foreign(*header, directory_->identity())) {
    return failure(ErrorCode::invalid, "the snapshot belongs to another cluster");
  }
  if (const auto synced = file_->sync(); !synced) {
    return failure(ErrorCode::io, synced.error().message);
  }
  // The attachments' names must be durable before the snapshot is renamed.
  if (intake_) {
    if (const auto synced = directory_->disk().sync_directory(directory_->snapshot_directory()); !synced) {
      return failure(ErrorCode::io, synced.error().message);
    }
  }
  return header;
}

Result<formats::SnapshotHeader> SnapshotReceiver::verify(const raft::SnapshotId& id, const formats::SnapshotSink& sink,
                                                         const Executor& executor) {
  auto header = check(id, sink, executor);
  if (!header) {
    discard();
  }
  file_.reset();
  return header;
}

std::string SnapshotReceiver::take_staged() {
  ensure(is_staged_ && file_ == nullptr, "only a snapshot that was verified is installed");
  is_staged_ = false;
  return path();
}

void SnapshotReceiver::take_back() {
  is_staged_ = true;
  discard();
}

}  // namespace quorate::storage
