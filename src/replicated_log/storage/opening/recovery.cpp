#include "replicated_log/storage/opening/recovery.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/opening/log_reader.hpp"
#include "replicated_log/storage/snapshot/install.hpp"

namespace quorate::storage {

bool lacks_whole_log(const DataDirectory& directory, const Recovery& recovery) {
  return recovery.log.segments == 0 && directory.newest_segment() != 0;
}

bool Recovery::may_start() const {
  return std::ranges::none_of(damage, &Damage::stops_start);
}

namespace {

// Refuses a snapshot of another cluster, even if it is intact. That includes one from an earlier data directory
// of a standalone server, because each such directory is a new cluster.
//
// The incarnation is not compared. A server that rejoins under its old id may be sent a snapshot in which its previous
// incarnation is still a member, or even the only one.
Result<void> refuse_foreign(const DataDirectory& directory, const SnapshotFile& file,
                            const formats::SnapshotHeader& header) {
  const Identity& identity = directory.identity();
  if (!is_foreign(header, identity)) {
    return {};
  }
  return failure(
      ErrorCode::invalid,
      fmt::format("{}: the snapshot belongs to cluster {:016x}{:016x}, and {} to cluster {:016x}{:016x}: it was copied "
                  "into this directory; move it out (to restore a backup, restore the whole directory, identity and "
                  "log included)",
                  file.path, header.cluster_high, header.cluster_low, directory.paths().data, identity.cluster_high,
                  identity.cluster_low));
}

// Checks the version and the cluster of an older snapshot, but does not look for damage. This start does not load the
// file, but a later one may, and log segments are released on the assumption that it is usable.
Result<void> look_at_spare(DataDirectory& directory, const SnapshotFile& file) {
  const auto header = read_snapshot_header(directory, file);
  if (!header) {
    return header.error().code == ErrorCode::unsupported ? Result<void>{std::unexpected(header.error())}
                                                         : Result<void>{};
  }
  return refuse_foreign(directory, file, *header);
}

// Returns this directory's start counter as of the snapshot, which is part of the ids of its write streams.
std::uint64_t starts_in(const formats::SnapshotHeader& header, const Identity& identity) {
  std::uint64_t starts = 0;
  for (const formats::StreamPosition& position : header.streams) {
    if (position.stream.server == identity.node && position.stream.incarnation == identity.incarnation_high) {
      starts = std::max(starts, position.stream.start);
    }
  }
  return starts;
}

bool is_salvaged(const DataDirectory& directory, const SnapshotFile& file) {
  return file.path.starts_with(directory.salvaged_snapshot_directory() + "/");
}

// Lists the snapshots that an unfinished repair has moved to the folder `salvage`. They are tried again, unless an
// operator has accepted a loss.
Result<std::vector<SnapshotFile>> list_revivable(DataDirectory& directory) {
  if (!directory.loss()) {
    return std::vector<SnapshotFile>{};
  }
  const Result<std::uint64_t> accepted = directory.accepted_before();
  if (!accepted) {
    return std::unexpected(accepted.error());
  }
  return *accepted == 0 ? list_salvaged_snapshots(directory) : std::vector<SnapshotFile>{};
}

// Lists all candidate snapshots, newest first. At the same index, an .install file comes before a .snapshot file.
Result<std::vector<SnapshotFile>> list_loadable(DataDirectory& directory) {
  const auto installs = list_installs(directory);
  const auto finished = list_snapshots(directory);
  if (!installs || !finished) {
    return std::unexpected(installs ? finished.error() : installs.error());
  }
  std::vector<SnapshotFile> files;
  std::ranges::merge(*installs, *finished, std::back_inserter(files), std::ranges::greater{}, &SnapshotFile::index,
                     &SnapshotFile::index);
  const auto salvaged = list_revivable(directory);
  if (!salvaged) {
    return std::unexpected(salvaged.error());
  }
  std::vector<SnapshotFile> all;
  std::ranges::merge(files, *salvaged, std::back_inserter(all), std::ranges::greater{}, &SnapshotFile::index,
                     &SnapshotFile::index);
  return all;
}

// Notes why a snapshot has not loaded. Returns an error if recovery must stop instead of trying an older one.
Result<void> pass_over(const DataDirectory& directory, const SnapshotFile& file, const Error& error,
                       Recovery& recovery) {
  if (is_environmental(error)) {
    recovery.obstacle = error;
    return {};
  }
  if (!is_damage(error)) {
    return std::unexpected(error);
  }
  recovery.has_unreadable = recovery.has_unreadable || is_unreadable(error);
  if (!is_salvaged(directory, file)) {
    const auto cause = is_unreadable(error) ? Fault::Cause::snapshot_unreadable : Fault::Cause::snapshot_corrupt;
    // Usually the log reader detects that a needed snapshot is lost, by the gap before the log. A restored directory
    // has no log yet, so there the bad snapshot itself must stop the start.
    const bool is_needed = directory.newest_segment() == 0 && !recovery.snapshot;
    recovery.damage.push_back({.kind = Damage::Kind::bad_snapshot,
                               .fault = {.cause = cause, .detail = error.message},
                               .stops_start = is_needed,
                               .file = file.path,
                               .index = file.index});
  }
  return {};
}

// Loads the newest snapshot, and falls back to older ones if it is damaged or unreadable.
Result<void> load_newest(DataDirectory& directory, const std::vector<SnapshotFile>& files,
                         const formats::SnapshotSink& sink, const Executor& executor, const RecoverOptions& options,
                         Recovery& recovery) {
  WallTime time{};
  formats::SnapshotSink watched = sink;
  bool is_first = true;
  watched.reset = [&] {
    is_first = true;
    if (sink.reset) {
      sink.reset();
    }
  };
  watched.block = [&](ByteView block) {
    if (std::exchange(is_first, false)) {
      time = directory.format().read_time(block).value_or(WallTime{});
    }
    return sink.block ? sink.block(block) : directory.format().count_items(block);
  };
  recovery.snapshots = files.size();
  recovery.is_incomplete = directory.loss().has_value();
  bool delivered = false;
  for (const SnapshotFile& file : files) {
    if (recovery.snapshot && is_salvaged(directory, file)) {
      continue;
    }
    if (recovery.snapshot && !options.everything) {
      if (auto own = look_at_spare(directory, file); !own) {
        return own;
      }
      continue;
    }
    auto header = load_snapshot(directory, file, watched, executor);
    if (header && is_salvaged(directory, file) && is_foreign(*header, directory.identity())) {
      header = failure(ErrorCode::invalid, "it belongs to another cluster");
    }
    if (!header) {
      delivered = delivered || !recovery.snapshot;
      if (auto noted = pass_over(directory, file, header.error(), recovery); !noted) {
        return noted;
      }
      continue;
    }
    if (auto own = refuse_foreign(directory, file, *header); !own) {
      return own;
    }
    recovery.starts = std::max(recovery.starts, starts_in(*header, directory.identity()));
    if (!recovery.snapshot) {
      recovery.log.recovered.time = time;
      recovery.feature_level = header->feature_level;
      recovery.snapshot = file;
      recovery.is_snapshot_salvaged = is_salvaged(directory, file);
      recovery.header = std::move(*header);
    }
  }
  if (!recovery.snapshot && delivered) {
    watched.reset();
  }
  return {};
}

bool is_installing(const DataDirectory& directory, const SnapshotFile& file) {
  return file.path == install_path(directory, file.index);
}

// Returns the last entry of the newest snapshot, reading only the beginning of its file. Returns nothing if there is no
// snapshot, or if that read fails.
std::optional<SnapshotPoint> expected_point(DataDirectory& directory, const std::vector<SnapshotFile>& files) {
  if (files.empty()) {
    return std::nullopt;
  }
  const auto beginning = read_snapshot_beginning(directory, files.front());
  if (!beginning) {
    return std::nullopt;
  }
  return SnapshotPoint{
      .id = beginning->header.point, .time = beginning->time, .is_installing = is_installing(directory, files.front())};
}

SnapshotPoint point_of(const DataDirectory& directory, const Recovery& recovery) {
  SnapshotPoint point;
  if (recovery.snapshot) {
    point.id = recovery.header->point;
    point.time = recovery.log.recovered.time;
    point.is_installing = is_installing(directory, *recovery.snapshot);
  }
  return point;
}

// Loads a snapshot into `sink`, and reads the log after it. With an executor both run in parallel, on the assumption
// that the newest snapshot will load. If it does not, the log is read again.
Result<LogContents> read_both(DataDirectory& directory, const formats::SnapshotSink& sink, const Executor& executor,
                              const RecoverOptions& options, Recovery& recovery) {
  const auto files = list_loadable(directory);
  if (!files) {
    return std::unexpected(files.error());
  }
  const std::optional<SnapshotPoint> expected = executor ? expected_point(directory, *files) : std::nullopt;
  Result<void> loaded;
  std::optional<Result<LogContents>> log;
  std::vector<std::function<void()>> tasks;
  tasks.emplace_back([&] { loaded = load_newest(directory, *files, sink, executor, options, recovery); });
  if (expected) {
    tasks.emplace_back([&] { log.emplace(read_log(directory, *expected, options)); });
  }
  run_tasks(executor, tasks);
  if (!loaded) {
    return std::unexpected(loaded.error());
  }
  const SnapshotPoint point = point_of(directory, recovery);
  if (log && point == *expected) {
    return std::move(*log);
  }
  log.reset();  // Frees the first result before the log is read again.
  return read_log(directory, point, options);
}

}  // namespace

Result<Recovery> recover(DataDirectory& directory, const formats::SnapshotSink& sink, const Executor& executor,
                         const RecoverOptions& options) {
  Recovery recovery;
  auto log = read_both(directory, sink, executor, options, recovery);
  if (!log) {
    return std::unexpected(log.error());
  }
  const SnapshotPoint point = point_of(directory, recovery);
  if (point.is_installing) {
    log->position.install = point.id.index;
  }
  recovery.log = std::move(*log);
  recovery.log.recovered.time = point.time;
  if (recovery.header) {
    recovery.log.recovered.configuration = recovery.header->configuration;
    recovery.log.recovered.configuration_entry = recovery.header->configuration_entry;
  }
  recovery.starts = std::max(recovery.starts, recovery.log.starts);
  recovery.feature_level = std::max(recovery.feature_level, recovery.log.feature_level);
  recovery.damage.insert(recovery.damage.end(), recovery.log.damage.begin(), recovery.log.damage.end());
  for (Damage& damage : recovery.damage) {
    damage.explanation = explain(damage);
  }
  recovery.has_unreadable = recovery.has_unreadable || recovery.log.has_unreadable;
  if (recovery.obstacle &&
      (options.everything || !recovery.snapshot || !recovery.may_start() || recovery.is_incomplete)) {
    return std::unexpected(*recovery.obstacle);
  }
  return recovery;
}

}  // namespace quorate::storage
