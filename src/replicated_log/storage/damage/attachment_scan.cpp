#include "replicated_log/storage/damage/attachment_scan.hpp"

#include <algorithm>
#include <vector>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/snapshot/install.hpp"

namespace quorate::storage {

Result<std::uint64_t> AttachmentScan::step() {
  const Result<void> opened = file_ ? Result<void>() : open_next();
  Result<std::uint64_t> bytes = !opened ? std::unexpected(opened.error())
                                : file_ ? file_->step()
                                        : Result<std::uint64_t>(0);
  if (bytes && file_ && file_->is_done() && file_->value() != std::get<0>(*key_)) {
    bytes = failure(ErrorCode::corrupt, path_ + ": the attached file fails its checksum");
  }
  if (!bytes || (file_ && file_->is_done())) {
    // report() compares inodes, so the file stays open until then. Otherwise its inode could be reused.
    const bool is_damaged = !bytes && key_ && !is_done_ && is_damage(bytes.error());
    const Result<void> reported = is_damaged ? report(bytes.error().message) : Result<void>();
    file_.reset();
    if (!reported) {
      return failure(ErrorCode::busy, reported.error().message);
    }
  }
  return bytes || is_environmental(bytes.error()) ? bytes : Result<std::uint64_t>(0);
}

Result<void> AttachmentScan::open_next() {
  Result<std::vector<formats::AttachmentId>> ids = list_attachments(directory_);
  if (!ids) {
    is_done_ = true;
    return failure(ErrorCode::busy, ids.error().message);
  }
  std::ranges::sort(*ids, {}, &formats::AttachmentId::checksum);
  std::optional<Key> next;
  for (const formats::AttachmentId& id : *ids) {
    if ((key_ && id.checksum < std::get<0>(*key_)) || (next && id.checksum > std::get<0>(*next))) {
      continue;
    }
    const std::string path = attachment_path(directory_, id);
    const Result<std::uint64_t> inode = try_twice([&] { return directory_.disk().inode_of(path); });
    if (const Key key(id.checksum, inode.value_or(0)); inode && key > key_ && (!next || key < *next)) {
      next = key;
      path_ = path;
    }
  }
  key_ = next;
  is_done_ = !next;
  if (is_done_) {
    return {};
  }
  Result<FileChecksum> opened = FileChecksum::open(directory_.disk(), path_, true);
  if (!opened) {
    return std::unexpected(opened.error());
  }
  file_ = std::move(*opened);
  return {};
}

// Reports damage for every snapshot that has a hard link to the current file.
Result<void> AttachmentScan::report(const std::string& fault) {
  const Result<std::vector<formats::AttachmentId>> ids = list_attachments(directory_);
  if (!ids) {
    return std::unexpected(ids.error());
  }
  Disk& disk = directory_.disk();
  for (const formats::AttachmentId& id : *ids) {
    if (id.checksum != std::get<0>(*key_)) {
      continue;
    }
    const Result<std::uint64_t> inode = disk.inode_of(attachment_path(directory_, id));
    if (inode && *inode == std::get<1>(*key_) && disk.exists(snapshot_path(directory_, id.snapshot)).value_or(false)) {
      directory_.attachments().note_damage(id.snapshot, fault);
    }
  }
  return {};
}

}  // namespace quorate::storage
