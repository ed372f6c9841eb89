#include "host/startup/departure_stage.hpp"

#include <cstdlib>
#include <fmt/format.h>
#include <string_view>
#include <utility>
#include <vector>

#include "base/checksum.hpp"
#include "host/startup/restored_directory.hpp"
#include "storage/directory/founding_file.hpp"
#include "storage/recovery/loss_review.hpp"
#include "storage/whole_file.hpp"

namespace quorate::host {

namespace {

// Durably removes the files of `folder` whose names begin with `prefix`. It skips the subfolders `log` and `snapshots`.
Result<void> remove_files(storage::Disk& disk, const std::string& folder, std::string_view prefix = {}) {
  const Result<bool> exists = disk.exists(folder);
  if (!exists || !*exists) {
    return exists ? Result<void>() : std::unexpected(exists.error());
  }
  const Result<std::vector<std::string>> names = disk.list(folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    if (name == "log" || name == "snapshots" || !name.starts_with(prefix)) {
      continue;
    }
    if (Result<void> removed = disk.remove(fmt::format("{}/{}", folder, name)); !removed) {
      return removed;
    }
  }
  return disk.sync_directory(folder);
}

// The accept-loss files are removed first. They refer to segment numbers, which the new log will use again.
Result<void> set_aside(storage::DataDirectory& directory, const storage::Identity& fresh) {
  const Result<void> removed = remove_files(directory.disk(), directory.salvage_directory(), "accept-loss-");
  return removed ? directory.begin_anew(fresh) : removed;
}

}  // namespace

Result<bool> DepartureStage::is_due() {
  const Result<std::optional<Departure>> departure = read_departure(disk_, options_.paths.data);
  if (!departure) {
    return std::unexpected(departure.error());
  }
  departure_ = *departure;
  const Result<bool> is_staged = disk_.exists(staging_ + "/founding");
  if (!is_staged) {
    return std::unexpected(is_staged.error());
  }
  is_staged_ = *is_staged;
  if (is_staged_ || !departure_ || options_.cluster.is_alone()) {
    return is_staged_;
  }
  const auto directory = storage::DataDirectory::peek(*options_.format, disk_, options_.paths, NodeId{});
  if (!directory && directory.error().code != ErrorCode::corrupt) {
    return std::unexpected(directory.error());
  }
  // A missing or damaged identity is left to storage::decide().
  return directory && *directory && (*directory)->identity().incarnation_high == departure_->incarnation &&
         (*directory)->identity().node == options_.node;
}

Result<void> DepartureStage::leave(StartEnvironment& environment) {
  return is_staged_ ? install() : review(environment);
}

// Reads the directory again before its data is given up. Since the previous start, a volume may have been mounted, or a
// read error may have gone away.
Result<void> DepartureStage::review(StartEnvironment& environment) {
  auto directory = storage::DataDirectory::inspect(*options_.format, disk_, options_.paths);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  if (directory->identity().incarnation_high != departure_->incarnation) {
    return {};  // is_due() took no lock, and the directory has changed since.
  }
  Result<storage::Recovery> recovery = storage::recover(*directory, {}, {});
  const Result<bool> has_more = recovery ? storage::would_find_more(*directory, std::move(*recovery), departure_->last)
                                         : std::unexpected(recovery.error());
  if (!has_more) {
    return std::unexpected(has_more.error());
  }
  if (*has_more) {
    return withdraw();
  }
  if (departure_->follows == NodeId{}) {
    return {};
  }
  options_.logger.warning(describe());
  return set_aside(*directory, environment.fresh_identity());
}

Result<void> DepartureStage::withdraw() {
  options_.logger.warning("the data has changed since the loss was accepted, so this server asks the others again");
  departure_.reset();
  return remove_departure(disk_, options_.paths.data);
}

bool DepartureStage::must_found(const OpenedData& opened) const {
  return departure_ && departure_->follows == NodeId{} &&
         departure_->incarnation == opened.directory->identity().incarnation_high;
}

Result<void> DepartureStage::found(OpenedData opened, StartEnvironment& environment) {
  const raft::Recovered& log = opened.stored.log;
  const raft::LogId last = last_of(log);
  if (last != departure_->last || !opened.directory->loss()) {
    return withdraw();
  }
  if (Result<void> cleared = clear_staging(); !cleared) {
    return cleared;
  }
  // Members whose logs end with the same entry get the same fingerprint. They count as copies of one backup, and the
  // election among restored servers chooses one of them.
  const paxos::Backup backup{
      .fingerprint = checksum(fmt::format("{} {}", raw(last.term), raw(last.index)), departure_->cluster.high),
      .source = departure_->cluster};
  const storage::Identity fresh = environment.fresh_identity();
  const node::NewCluster cluster{
      .id = paxos::successor_id(backup, fresh.incarnation_high),
      .voter = {.id = opened.directory->identity().node,
                .incarnation = {.high = fresh.incarnation_high, .low = fresh.incarnation_low}},
      .numbers_min = node::numbers_min_for(log, environment.wall_time())};
  const Result<void> written = environment.rescue(
      std::move(opened.stored), cluster, [&](node::Node& node, const formats::SnapshotHeader& header) {
        return write_restored(*options_.format, disk_, staging_, node, header, backup);
      });
  if (written) {
    return {};
  }
  // The departure is cancelled. The next start decides again, and by then the other members may have more entries.
  const Result<void> cleared = clear_staging();
  const Result<void> withdrawn = cleared ? remove_departure(disk_, options_.paths.data) : cleared;
  return failure(written.error().code,
                 fmt::format("cannot go on after the accepted loss, and the data is unchanged: {}{}",
                             written.error().message, withdrawn ? "" : "; " + withdrawn.error().message));
}

Result<void> DepartureStage::install() {
  const auto staged = storage::DataDirectory::peek(*options_.format, disk_, {.data = staging_, .log = {}}, NodeId{});
  if (!staged) {
    return std::unexpected(staged.error());
  }
  const auto state = *staged ? storage::read_founding(**staged) : std::nullopt;
  if (!state) {
    return std::unexpected(state.error());
  }
  if (!*state || !(*state)->restore.backup) {
    return failure(ErrorCode::refused, staging_ + " is not the directory that this server has prepared: move it away");
  }
  // After a crash, the old identity file may be gone and the new one not yet written. open() then creates it.
  const storage::Identity& identity = (*staged)->identity();
  auto directory = storage::DataDirectory::open(*options_.format, disk_, options_.paths, identity);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  Result<void> done = disk_.sync_directory(staging_);
  if (done && directory->identity().cluster_high == (*state)->restore.backup->source.high) {
    if (departure_) {
      options_.logger.warning(describe());
    }
    done = set_aside(*directory, identity);
  }
  if (done && directory->identity().incarnation_high == identity.incarnation_high &&
      directory->identity().starts == 0) {
    done = move_in(*directory, **staged, **state);
  }
  return done ? clear_staging() : done;
}

Result<void> DepartureStage::move_in(storage::DataDirectory& directory, const storage::DataDirectory& staged,
                                     const paxos::FoundingState& state) {
  const Result<std::vector<std::string>> names = staged.names_in(staged.snapshot_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    if (Result<void> moved = storage::move_file(disk_, fmt::format("{}/{}", staged.snapshot_directory(), name),
                                                fmt::format("{}/{}", directory.snapshot_directory(), name));
        !moved) {
      return moved;
    }
  }
  const Result<void> synced = disk_.sync_directory(directory.snapshot_directory());
  return synced ? storage::write_founding(directory, state) : synced;
}

// The bootstrap record is removed first, because its presence means that the staged directory is complete.
Result<void> DepartureStage::clear_staging() {
  const Result<bool> is_staged = disk_.exists(staging_ + "/founding");
  if (!is_staged) {
    return std::unexpected(is_staged.error());
  }
  Result<void> done;
  if (*is_staged) {
    done = disk_.remove(staging_ + "/founding");
    done = done ? disk_.sync_directory(staging_) : done;
  }
  done = done ? remove_files(disk_, staging_ + "/snapshots") : done;
  return done ? remove_files(disk_, staging_) : done;
}

std::string DepartureStage::describe() const {
  const std::string aside = storage::set_aside_paths(options_.paths).data;
  if (departure_->follows == NodeId{}) {
    return fmt::format(
        "the loss was accepted: a new cluster goes on from entry {} of this server, and later writes are lost. The old "
        "data is kept in {}",
        raw(departure_->last.index), aside);
  }
  return fmt::format(
      "a loss was accepted: a new cluster goes on from the data of server {}, and this server resyncs. Its old data, "
      "up "
      "to entry {}, is kept in {}",
      raw(departure_->follows), raw(departure_->last.index), aside);
}

void DepartureStage::report(OpenedData& opened, WallTime now) const {
  constexpr std::int64_t recent_ms = 24LL * 60 * 60 * 1000;
  if (departure_ && paxos::is_successor(opened.cluster.id, departure_->cluster) &&
      std::abs(raw(now) - raw(departure_->time)) < recent_ms) {
    opened.findings.repairs.accepted_loss = describe();
    opened.findings.repairs.accepted_loss_ends = WallTime{raw(departure_->time) + recent_ms};
  }
}

}  // namespace quorate::host
