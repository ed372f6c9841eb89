#include <algorithm>
#include <vector>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/ensure.hpp"

namespace quorate::storage {

Result<void> SnapshotKeeper::discard(Index index) {
  const Result<void> gone = remove({.path = snapshot_path(*directory_, index), .index = index});
  return gone || gone.error().code == ErrorCode::not_found ? Result<void>{} : gone;
}

void SnapshotKeeper::trust(Index index) {
  known_[index] = Trust::good;
}

void SnapshotKeeper::distrust(Index index) {
  known_[index] = Trust::bad;
}

// Checks a snapshot as far as possible without building the state. It also decodes the items, because a block with a
// valid checksum may still have invalid contents.
SnapshotKeeper::Trust SnapshotKeeper::judge(const SnapshotFile& file) {
  Trust& trust = known_[file.index];
  if (trust != Trust::unknown) {
    return trust;
  }
  const auto loaded = load_snapshot(*directory_, file, {}, {});
  if (loaded) {
    trust = Trust::good;
  } else if (is_damage(loaded.error()) && !is_unreadable(loaded.error())) {
    trust = Trust::bad;
  }
  return trust;  // It stays unknown if the file could not be read this time.
}

Result<void> SnapshotKeeper::remove(const SnapshotFile& file) {
  auto gone = directory_->disk().remove(file.path);
  if (gone) {
    known_.erase(file.index);
  }
  return gone;
}

Result<Purged> SnapshotKeeper::purge(std::size_t retain) {
  ensure(retain > 0, "a purge retains at least one snapshot");
  const auto files = list_snapshots(*directory_);
  if (!files) {
    return std::unexpected(files.error());
  }
  std::vector<Index> verified;
  std::vector<SnapshotFile> surplus;
  std::vector<SnapshotFile> bad;
  for (const SnapshotFile& file : *files) {
    const bool leads_nowhere = file.index < log_start_ && !verified.empty();
    if (verified.size() >= retain || leads_nowhere) {
      surplus.push_back(file);
      continue;
    }
    if (retain == 1 && known_[file.index] == Trust::good) {
      known_[file.index] = Trust::unknown;  // This will be the only snapshot, so it is read again first.
    }
    const Trust trust = judge(file);
    if (trust == Trust::good) {
      verified.push_back(file.index);
    } else if (trust == Trust::bad) {
      bad.push_back(file);
    }
  }
  // Bad snapshots are removed once there are two good ones, because a restart would forget that they did not load.
  if (verified.size() >= 2) {
    surplus.insert(surplus.end(), bad.begin(), bad.end());
  }
  // The file of an interrupted install is obsolete once a verified snapshot is at least as new.
  const auto installs = list_installs(*directory_);
  if (!installs) {
    return std::unexpected(installs.error());
  }
  for (const SnapshotFile& file : *installs) {
    if (!verified.empty() && file.index <= verified.front()) {
      surplus.push_back(file);
    }
  }
  const std::size_t needed = std::min<std::size_t>(retain, 2);
  Purged purged{.release = verified.size() >= needed ? next(verified[needed - 1]) : Index{},
                .bytes = bytes_of(*files),
                .failures = {}};
  for (const SnapshotFile& file : surplus) {
    if (auto gone = remove(file); !gone) {
      purged.failures.push_back(gone.error());
    } else {
      purged.bytes -= std::min(purged.bytes, file.bytes);
    }
  }
  const Result<void> synced =
      surplus.empty() ? Result<void>() : directory_->disk().sync_directory(directory_->snapshot_directory());
  if (const Result<void> done = synced ? directory_->attachments().sweep(*directory_) : synced; !done) {
    // A deleted snapshot directory is not a disk failure, and the next snapshot creates it again.
    failed_sync_ = failed_sync_ || (done.error().code != ErrorCode::not_found && !is_environmental(done.error()));
    return std::unexpected(done.error());
  }
  return purged;
}

}  // namespace quorate::storage
