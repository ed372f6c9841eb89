#include <algorithm>
#include <vector>

#include "base/ensure.hpp"
#include "storage/disk_error.hpp"
#include "storage/snapshot/install.hpp"
#include "storage/snapshot/snapshots.hpp"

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

// All that can be checked without building the state: blocks that check may still hold what does not decode.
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
  return trust;  // Unknown: it could not be read now.
}

Result<void> SnapshotKeeper::remove(const SnapshotFile& file) {
  auto gone = directory_->disk().remove(file.path);
  if (gone) {
    known_.erase(file.index);
  }
  return gone;
}

Result<Purged> SnapshotKeeper::purge(std::size_t retain) {
  ensure(retain > 0, "without a snapshot the log could never be cut");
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
      known_[file.index] = Trust::unknown;  // Alone it is one bad sector away from none.
    }
    const Trust trust = judge(file);
    if (trust == Trust::good) {
      verified.push_back(file.index);
    } else if (trust == Trust::bad) {
      bad.push_back(file);
    }
  }
  // After a restart nobody would remember that it did not load.
  if (verified.size() >= 2) {
    surplus.insert(surplus.end(), bad.begin(), bad.end());
  }
  // An installation that was cut short and then overtaken.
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
  Result<void> done =
      surplus.empty() ? Result<void>() : directory_->disk().sync_directory(directory_->snapshot_directory());
  if (done = done ? directory_->attachments().sweep(*directory_) : done; !done) {
    // Somebody may have removed the directory. The disk is not to blame then, and the next snapshot makes it again.
    failed_sync_ = failed_sync_ || (done.error().code != ErrorCode::not_found && !is_environmental(done.error()));
    return std::unexpected(done.error());
  }
  return purged;
}

}  // namespace quorate::storage
