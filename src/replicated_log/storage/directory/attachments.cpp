#include "replicated_log/storage/directory/attachments.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <utility>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "support/base/text.hpp"

namespace quorate::storage {
namespace {

Index index_in_name(std::string_view name) {
  return Index{parse_number<std::uint64_t>(name.substr(0, name.find('.'))).value_or(0)};
}

}  // namespace

std::string attachment_path(const DataDirectory& directory, const formats::AttachmentId& id) {
  return directory.snapshot_directory() + "/" + formats::file_name_of(id);
}

Result<std::vector<formats::AttachmentId>> list_attachments(const DataDirectory& directory) {
  const Result<std::vector<std::string>> names = directory.format().has_attachments
                                                     ? directory.names_in(directory.snapshot_directory())
                                                     : std::vector<std::string>();
  if (!names) {
    return std::unexpected(names.error());
  }
  std::vector<formats::AttachmentId> ids;
  for (const std::string& name : *names) {
    if (const std::optional<formats::AttachmentId> id = formats::parse_attachment_name(name)) {
      ids.push_back(*id);
    }
  }
  return ids;
}

Result<FileChecksum> FileChecksum::open(Disk& disk, const std::string& path, bool is_uncached) {
  auto file = try_twice([&] { return disk.open(path, Disk::Open::for_reading); });
  const auto bytes = file ? try_twice([&] { return (*file)->size(); }) : std::unexpected(file.error());
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  FileChecksum opened;
  opened.file_ = std::move(*file);
  opened.path_ = path;
  opened.is_uncached_ = is_uncached;
  opened.bytes_ = *bytes;
  return opened;
}

Result<std::uint64_t> FileChecksum::step() {
  if (is_done()) {
    return 0;
  }
  piece_.resize(std::min<std::uint64_t>(formats::attachment_piece_bytes, bytes_ - offset_));
  const Result<std::size_t> got =
      try_twice([this] { return is_uncached_ ? file_->read_uncached(offset_, piece_) : file_->read(offset_, piece_); });
  if (!got) {
    return failure(got.error().code, fmt::format("{} at offset {}: {}", path_, offset_, got.error().message));
  }
  if (*got != piece_.size()) {
    return failure(ErrorCode::corrupt, path_ + ": the file was truncated while it was being read");
  }
  value_ = formats::extend_digest(value_, piece_);
  offset_ += *got;
  return *got;
}

Result<std::uint64_t> AttachmentCheck::step() {
  Result<std::uint64_t> bytes = 0;
  while (bytes && *bytes == 0 && position_ < list_.size()) {
    bytes = read_piece();
  }
  if (!bytes && is_damage(bytes.error())) {
    directory_->attachments().note_damage(snapshot_, bytes.error().message);
  }
  return bytes;
}

Result<std::uint64_t> AttachmentCheck::read_piece() {
  const formats::Attachment& listed = list_[position_];
  const std::string path =
      attachment_path(*directory_, {.snapshot = snapshot_, .position = position_, .checksum = listed.checksum});
  const auto damaged = [&](std::string_view how) {
    return failure(ErrorCode::corrupt, fmt::format("{}, which was attached as {}, {}", path, listed.name, how));
  };
  if (!current_) {
    Result<FileChecksum> opened = FileChecksum::open(directory_->disk(), path);
    if (!opened) {
      return opened.error().code == ErrorCode::not_found ? damaged("is gone") : std::unexpected(opened.error());
    }
    if (opened->bytes() != listed.bytes) {
      return damaged(fmt::format("has {} bytes instead of {}", opened->bytes(), listed.bytes));
    }
    current_ = std::move(*opened);
  }
  Result<std::uint64_t> bytes = reads_contents_ ? current_->step() : 0;
  if (bytes && (!reads_contents_ || current_->is_done())) {
    if (reads_contents_ && current_->value() != listed.checksum) {
      return damaged("fails its checksum");
    }
    current_.reset();
    ++position_;
  }
  return bytes;
}

AttachmentKeeper::Hold AttachmentKeeper::hold(Index snapshot) {
  const std::scoped_lock lock(holds_mutex_);
  std::erase_if(holds_, [](const auto& each) { return each.second.expired(); });
  Hold held = holds_[snapshot].lock();
  if (!held) {
    holds_[snapshot] = held = std::make_shared<bool>();
  }
  return held;
}

Result<void> AttachmentKeeper::sweep(const DataDirectory& directory) {
  return directory.format().has_attachments ? remove_unused(directory, std::nullopt) : Result<void>();
}

void AttachmentKeeper::give_up(const DataDirectory& directory, Index snapshot, Hold& hold) {
  if (std::exchange(hold, nullptr)) {
    (void)remove_unused(directory, snapshot);
  }
}

// The holds are collected before the directory is listed, because a listing may miss a snapshot that is being renamed.
Result<void> AttachmentKeeper::remove_unused(const DataDirectory& directory, std::optional<Index> only) {
  const std::scoped_lock lock(holds_mutex_);
  std::set<Index> used;
  for (const auto& [snapshot, held] : holds_) {
    if (!held.expired()) {
      used.insert(snapshot);
    }
  }
  const std::string folder = directory.snapshot_directory();
  Result<std::vector<std::string>> names = directory.names_in(folder);
  // Snapshots in the folder `salvage` keep their attachments during a repair, because a later start may use them again
  //
  const auto salvaged =
      directory.loss() ? directory.names_in(directory.salvaged_snapshot_directory()) : std::vector<std::string>();
  if (!names || !salvaged) {
    return std::unexpected(names ? salvaged.error() : names.error());
  }
  for (const std::vector<std::string>* found : {&std::as_const(*names), &*salvaged}) {
    for (const std::string& name : *found) {
      if (name.ends_with(".snapshot") || name.ends_with(".install")) {
        used.insert(index_in_name(name));
      }
    }
  }
  std::erase_if(*names, [&](const std::string& name) {
    const Index snapshot = index_in_name(name);
    return !name.contains(".attached") || used.contains(snapshot) || only.value_or(snapshot) != snapshot;
  });
  // The removal of a snapshot must be durable first. Otherwise a crash could bring it back without its attachments.
  Result<void> done = names->empty() || only ? Result<void>() : directory.disk().sync_directory(folder);
  for (const std::string& name : *names) {
    if (const Result<void> removed = done ? directory.disk().remove(fmt::format("{}/{}", folder, name)) : done;
        done && !removed) {
      return failure(ErrorCode::busy, removed.error().message);
    }
  }
  return done;
}

void AttachmentKeeper::note_damage(Index snapshot, const std::string& fault) {
  const std::scoped_lock lock(damage_mutex_);
  damage_.try_emplace(snapshot, fault);
}

std::map<Index, std::string> AttachmentKeeper::take_damage() {
  const std::scoped_lock lock(damage_mutex_);
  return std::exchange(damage_, {});
}

}  // namespace quorate::storage
