#include "replicated_log/host/startup/staged_state.hpp"

#include <fmt/format.h>

#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::host {

Result<void> StagedState::begin() {
  const Result<void> made = disk_.make_directory(path_);
  return made ? clear() : made;
}

Result<void> StagedState::write(node::Node& node, const formats::SnapshotHeader& header, const paxos::Backup& backup,
                                const formats::DataEnd& origin) {
  const Result<void> noted =
      write_origin(disk_, path_, {.incarnation = header.configuration.members.front().incarnation_high, .end = origin});
  return noted ? write_restored(format_, disk_, path_, node, header, backup) : noted;
}

Result<void> StagedState::install(storage::DataDirectory& directory, Replaces replaces) {
  const auto staged = storage::DataDirectory::peek(format_, disk_, {.data = path_, .log = {}}, NodeId{});
  if (!staged) {
    return std::unexpected(staged.error());
  }
  const auto state = *staged ? storage::read_founding(**staged) : std::nullopt;
  if (!state) {
    return std::unexpected(state.error());
  }
  if (!*state || !(*state)->restore.backup) {
    return failure(ErrorCode::refused, path_ + " is not the directory that this server has prepared: rename it");
  }
  const storage::Identity& identity = (*staged)->identity();
  const Result<bool> exists = directory.read_or_infer_identity(identity.node);
  if (auto synced = exists ? disk_.sync_directory(path_) : std::unexpected(exists.error()); !synced) {
    return synced;
  }
  // An earlier departure must not be announced as the origin of this data.
  if (auto removed = replaces == Replaces::anything ? remove_departure(disk_, parent_) : Result<void>(); !removed) {
    return removed;
  }
  const auto is_installed = [&] { return directory.identity().incarnation_high == identity.incarnation_high; };
  // After a crash, the old identity file may be gone and the new one not yet written.
  if (!*exists) {
    if (auto created = directory.create(identity); !created) {
      return created;
    }
  } else if (!is_installed() && (replaces == Replaces::anything ||
                                 directory.identity().cluster_high == (*state)->restore.backup->source.high)) {
    if (auto begun = directory.begin_anew(identity, /*drops_mark=*/false, storage::Aside::everything); !begun) {
      return begun;
    }
  }
  if (is_installed() && directory.identity().starts == 0) {
    if (auto moved = move_in(directory, **staged, **state); !moved) {
      return moved;
    }
  }
  return discard();
}

Result<void> StagedState::move_in(const storage::DataDirectory& directory, const storage::DataDirectory& staged,
                                  const paxos::FoundingState& state) {
  const Result<std::vector<std::string>> names = staged.names_in(staged.snapshot_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  if (Result<void> made = disk_.make_directory(directory.snapshot_directory()); !made) {
    return made;
  }
  for (const std::string& name : *names) {
    if (Result<void> moved = storage::move_file(disk_, fmt::format("{}/{}", staged.snapshot_directory(), name),
                                                fmt::format("{}/{}", directory.snapshot_directory(), name));
        !moved) {
      return moved;
    }
  }
  const Result<std::optional<Origin>> origin = read_origin(disk_, path_);
  if (auto synced = origin ? disk_.sync_directory(directory.snapshot_directory()) : std::unexpected(origin.error());
      !synced) {
    return synced;
  }
  if (auto written = *origin ? write_origin(disk_, parent_, **origin) : Result<void>(); !written) {
    return written;
  }
  return storage::write_founding(directory, state);
}

// The bootstrap record is removed first, because its presence means that the staged directory is complete.
Result<void> StagedState::clear() {
  if (auto removed = storage::remove_files(disk_, path_, "founding"); !removed) {
    return removed;
  }
  if (auto removed = storage::remove_files(disk_, path_ + "/snapshots"); !removed) {
    return removed;
  }
  return storage::remove_files(disk_, path_);
}

Result<void> StagedState::discard() {
  const Result<bool> exists = disk_.exists(path_);
  if (!exists || !*exists) {
    return exists ? Result<void>() : std::unexpected(exists.error());
  }
  if (auto cleared = clear(); !cleared) {
    return cleared;
  }
  return storage::remove_durably(disk_, path_);
}

}  // namespace quorate::host
