#include "replicated_log/host/startup/restored_directory.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <string>
#include <utility>

#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/checksum.hpp"

namespace quorate::host {

namespace {

// Removes the bootstrap record, which makes this server the only initial member of the cluster in its identity file.
Result<void> keep_backup(const Logger& logger, const storage::DataDirectory& directory) {
  const storage::Identity& identity = directory.identity();
  logger.info(
      fmt::format("restore: cluster {} starts from this server's data",
                  paxos::describe(paxos::ClusterId{.high = identity.cluster_high, .low = identity.cluster_low})));
  const Result<void> removed = directory.disk().remove(directory.founding_path());
  return removed ? directory.disk().sync_directory(directory.paths().data) : removed;
}

// The bootstrap record is rewritten last, so that the next start repeats these steps after a crash.
Result<void> give_up_backup(const Logger& logger, storage::DataDirectory& directory, const paxos::Cluster& cluster,
                            const paxos::Backup& backup) {
  if (paxos::is_restored_from(cluster.id, backup)) {
    logger.info(
        "restore: the cluster has started from another restore of this backup, so this server resyncs from the leader");
  } else {
    logger.warning(
        "restore: the cluster that this backup was taken from is still running, so this server resyncs from its leader "
        "and the backup is not used. To go back to the backup, stop all servers before you restore it");
  }
  const Result<void> emptied = directory.trade_backup_for_cluster(cluster.id.high, cluster.id.low);
  return emptied ? storage::write_founding(directory, {.enrolled = {}, .decree = {}, .cluster = cluster}) : emptied;
}

Result<void> write_first_snapshot(storage::DataDirectory& directory, node::Node& node,
                                  const formats::SnapshotHeader& header) {
  constexpr std::size_t items_a_call = 64;
  storage::SnapshotWriter writer(directory, header);
  node.begin_snapshot([&writer](ByteView item) { writer.add(item); });
  for (bool is_written = false; !is_written;) {
    is_written = node.application().step_snapshot(items_a_call);
    if (!node.application().is_intact()) {
      return failure(ErrorCode::refused, "the state is not intact");
    }
    if (is_written) {
      if (const std::optional<Error> why = node.application().snapshot_failure()) {
        return std::unexpected(*why);
      }
      writer.end(node.application().take_attachments());
    }
    while (is_written || !writer.has_room()) {
      const Result<bool> more = writer.work();
      if (!more) {
        return std::unexpected(more.error());
      }
      if (!*more) {
        break;
      }
    }
  }
  return {};
}

}  // namespace

raft::LogId last_of(const raft::Recovered& log) {
  return log.entries.empty() ? log.snapshot : raft::LogId{log.entries.back().term, log.entries.back().index};
}

// The fingerprint includes the last entry's time, because clones of a cluster can reach the same term and index.
paxos::Backup identify_backup(const raft::Recovered& log, const formats::SnapshotHeader& header) {
  const raft::LogId last = last_of(log);
  const WallTime time = log.entries.empty() ? log.time : log.entries.back().time;
  const std::string entry = fmt::format("{} {} {}", raw(last.term), raw(last.index), raw(time));
  return {.fingerprint = checksum(entry, header.cluster_high),
          .source = {.high = header.cluster_high, .low = header.cluster_low}};
}

paxos::Backup with_additions(paxos::Backup backup, std::uint64_t additions) {
  if (additions != 0) {
    backup.fingerprint = checksum(std::to_string(additions), backup.fingerprint);
  }
  return backup;
}

Result<void> refuse_to_overwrite(storage::Disk& disk, const std::string& path) {
  for (const std::string& name : {path, path + ".unfinished"}) {
    const Result<bool> exists = disk.exists(name);
    if (!exists) {
      return std::unexpected(exists.error());
    }
    if (*exists) {
      return failure(ErrorCode::refused,
                     fmt::format("{} already exists: choose a new directory, or move this one away", name));
    }
  }
  return {};
}

Result<void> write_new_directory(storage::Disk& disk, const std::string& path,
                                 const std::function<Result<void>(const std::string& unfinished)>& fill) {
  const std::string unfinished = path + ".unfinished";
  if (Result<void> written = fill(unfinished); !written) {
    return written;
  }
  if (Result<void> named = disk.rename(unfinished, path); !named) {
    return named;
  }
  const std::size_t slash = path.find_last_of('/');
  return disk.sync_directory(slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1)));
}

Result<void> write_restored(const formats::ContentFormat& format, storage::Disk& disk, const std::string& path,
                            node::Node& node, const formats::SnapshotHeader& header, const paxos::Backup& backup) {
  const raft::Member& voter = header.configuration.members.front();
  const storage::Identity identity{.cluster_high = header.cluster_high,
                                   .cluster_low = header.cluster_low,
                                   .node = voter.id,
                                   .incarnation_high = voter.incarnation_high,
                                   .incarnation_low = voter.incarnation_low};
  auto directory = storage::DataDirectory::open(format, disk, storage::Paths{.data = path, .log = {}}, identity);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  if (Result<void> written = write_first_snapshot(*directory, node, header); !written) {
    return written;
  }
  return storage::write_founding(*directory,
                                 {.enrolled = {}, .decree = {}, .cluster = {}, .restore = {.backup = backup}});
}

bool keeps_backup_unasked(const StartOptions& options, const paxos::FoundingState& state) {
  const auto is_other_voter = [&options](const formats::ServerLine& line) {
    return !line.observer && node_id(line.id) != options.node;
  };
  return !state.cluster && std::ranges::none_of(options.cluster.servers, is_other_voter);
}

bool yields_to_source(const storage::DataDirectory& directory, const paxos::FoundingState& state) {
  return state.restore.backup && !state.restore.backup->has_given_up_source() &&
         !read_departure(directory.disk(), directory.paths().data).value_or(std::nullopt);
}

Started<void> finish_restore(const StartOptions& options, storage::DataDirectory& directory,
                             const paxos::FoundingState& state, StartEnvironment& environment) {
  std::optional<paxos::Cluster> cluster = state.cluster;
  // A sole voter needs no votes, but one of its observers may hold more than the backup.
  const bool asks_observers =
      options.cluster.report_exchange && options.cluster.servers.size() > 1 && yields_to_source(directory, state);
  if (!cluster && (asks_observers || !keeps_backup_unasked(options, state))) {
    Started<paxos::Cluster> found = environment.find_cluster(directory, state);
    if (!found) {
      return std::unexpected(found.error());
    }
    cluster = std::move(*found);
  }
  const storage::Identity& identity = directory.identity();
  const paxos::Seat self{.id = identity.node,
                         .incarnation = {.high = identity.incarnation_high, .low = identity.incarnation_low}};
  const Result<void> done =
      !cluster || paxos::holds(paxos::seats_of(*cluster), self)
          ? keep_backup(options.logger, directory)
          : give_up_backup(options.logger, directory, *cluster, state.restore.backup.value_or(paxos::Backup{}));
  if (!done) {
    return start_failure(StartFailure::Kind::unusable, done.error().message);
  }
  return {};
}

}  // namespace quorate::host
