#include "server/startup/rescue.hpp"

#include <algorithm>
#include <ctime>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>
#include <variant>

#include "base/checksum.hpp"
#include "host/posix/true_random.hpp"
#include "host/startup/open_data.hpp"
#include "host/startup/restored_directory.hpp"
#include "paxos/restore.hpp"
#include "replica/survivor.hpp"
#include "server/process/worker.hpp"
#include "server/startup/import_stage.hpp"
#include "server/startup/stored_state.hpp"
#include "storage/recovery/explain.hpp"
#include "storage/recovery/loss_review.hpp"
#include "storage/whole_file.hpp"
#include "wire/disk/content_format.hpp"
#include "wire/disk/snapshot_items.hpp"

namespace quorate::server {

namespace {

std::string describe_time(WallTime time) {
  const std::time_t seconds = raw(time) / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02} UTC", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday,
                     parts.tm_hour, parts.tm_min, parts.tm_sec);
}

// Describes the end of the usable log for the report. It is saved beforehand, because replaying consumes the log.
struct End {
  Zxid zxid_base{};
  raft::LogId last;
  Index acknowledged{};  // The entries up to this index are known to be committed.
  std::string damage;    // The report's phrase about damaged entries after `last`, or empty if there are none.
};

End end_of(const storage::Inspection& inspection) {
  const storage::Recovery& recovery = inspection.recovery;
  const raft::Recovered& log = recovery.log.recovered;
  End end{.zxid_base = recovery.header ? recovery.header->zxid_base : Zxid{},
          .last = host::last_of(log),
          .acknowledged = std::max(log.commit_hint, log.snapshot.index),
          .damage = {}};
  if (storage::verdict_on(inspection.findings) == storage::Verdict::stops_start) {
    end.damage = recovery.log.last_seen > end.last.index
                     ? fmt::format("at least entries {} to {}, which are damaged here, and ", raw(end.last.index) + 1,
                                   raw(recovery.log.last_seen))
                     : "an unknown number of entries that are damaged here, and ";
  }
  return end;
}

std::string describe(const End& end, const tree::Tree& tree, std::size_t sessions) {
  return fmt::format(
      "kept: {} znodes, as of entry {} of term {} (zxid 0x{:x}) of {}; all entries up to {} are known to be committed\n"
      "lost: {}any later writes that the cluster acknowledged without this server\n"
      "closed: {} sessions and their ephemeral znodes; their clients must create new sessions\n"
      "if several servers survive, rescue the one with the highest term and, among those, the highest entry\n",
      tree.znode_count(), raw(end.last.index), raw(end.last.term),
      raw(end.zxid_base) + static_cast<std::int64_t>(raw(end.last.index)), describe_time(tree.last_cluster_time()),
      raw(end.acknowledged), end.damage, sessions);
}

std::string describe_next(const std::string& to, NodeId node) {
  return fmt::format(
      "next steps:\n"
      "1. stop all remaining servers of the old cluster; the two clusters must never serve at the same time\n"
      "2. list server.{0} as a participant in every server's configuration\n"
      "3. start server {0} with dataDir={1}, and the others with empty data directories or the same backup restored\n"
      "   clients are served once a majority of the listed voters runs; serve --found on one server overrides this\n"
      "   if a configuration sets dataLogDir, point it to an empty directory too;\n"
      "   if the servers run as a dedicated user, first make that user the owner of {1} (chown -R)\n",
      raw(node), to);
}

// The inputs for writing a new data directory.
struct Origin {
  replica::Survivor& survivor;
  paxos::Backup backup;
  NodeId node{};
};

Result<void> write_state(storage::Disk& disk, const std::string& path, const Origin& origin) {
  const node::NewCluster cluster{
      .id = paxos::restored_cluster_id(origin.backup, host::true_random()),
      .voter = {.id = origin.node, .incarnation = {.high = host::true_random(), .low = host::true_random()}}};
  if (Result<void> written = host::write_restored(wire::content_format, disk, path, origin.survivor.node(),
                                                  origin.survivor.first_header(cluster), origin.backup);
      !written) {
    return written;
  }
  const auto named = storage::write_whole_file(disk, path, "myid", fmt::format("{}\n", raw(origin.node)));
  return named ? Result<void>() : std::unexpected(named.error());
}

Result<void> write_directory(storage::Disk& disk, const std::string& to, const Origin& origin) {
  return host::write_new_directory(disk, to, [&](const std::string& path) { return write_state(disk, path, origin); });
}

// Moves the new files one by one into the existing directory `to`. It may be a mount point, which a rename cannot
// replace. The identity file is moved last, so that a server refuses the directory until it is complete.
Result<void> fill_directory(storage::Disk& disk, const std::string& to, const Origin& origin) {
  const std::string unfinished = to + "/restore.unfinished";
  if (Result<void> written = write_state(disk, unfinished, origin); !written) {
    return written;
  }
  Result<std::vector<std::string>> names = disk.list(unfinished);
  if (!names) {
    return std::unexpected(names.error());
  }
  std::ranges::partition(*names, [](const std::string& name) { return name != "identity"; });
  for (const std::string& name : *names) {
    Result<void> moved = disk.rename(fmt::format("{}/{}", unfinished, name), fmt::format("{}/{}", to, name));
    if (moved = moved ? disk.sync_directory(to) : moved; !moved) {
      return moved;
    }
  }
  (void)::rmdir(unfinished.c_str());  // A failure only leaves a harmless empty directory.
  return {};
}

Result<void> refuse_unless_empty(storage::Disk& disk, const std::string& to) {
  const Result<std::vector<std::string>> names = disk.list(to);
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    if (name != "myid" && name != "lost+found") {
      return failure(ErrorCode::refused,
                     fmt::format("{} is not empty (it contains {}): choose a new or empty directory", to, name));
    }
  }
  return {};
}

// Fails if there is no usable data, or if the log may be in a dataLogDir that the operator has forgotten to pass.
Result<void> refuse_to_rescue(const storage::DataDirectory& directory, const storage::Inspection& inspection) {
  const storage::Recovery& recovery = inspection.recovery;
  if (storage::lacks_whole_log(directory, recovery) && directory.paths().log == directory.paths().data) {
    return failure(ErrorCode::refused,
                   fmt::format("{} holds no log, but this server had one: pass its directory (dataLogDir) with "
                               "--log-dir, or an empty directory if the log is lost",
                               directory.paths().data));
  }
  if (!recovery.snapshot && recovery.log.recovered.entries.empty()) {
    return failure(ErrorCode::refused, storage::describe(directory, inspection) + "there is nothing to rescue");
  }
  return {};
}

// Returns the server's id. If the identity file is lost, it looks up the incarnation among the members. If that fails
// too, it assumes a standalone server, whose id is 1.
NodeId number_of(const storage::Identity& identity, const storage::Recovery& recovery) {
  const std::vector<raft::Member>& members = recovery.log.recovered.configuration.members;
  const auto self = std::ranges::find(members, identity.incarnation_high, &raft::Member::incarnation_high);
  return identity.node != NodeId{} ? identity.node : self != members.end() ? self->id : NodeId{1};
}

}  // namespace

Result<RescueReport> rescue(storage::Disk& disk, const storage::Paths& from, std::string to, bool act,
                            std::optional<NodeId> id) {
  while (to.size() > 1 && to.ends_with('/')) {
    to.pop_back();
  }
  if (Result<void> free = host::refuse_to_overwrite(disk, to); !free) {
    return std::unexpected(free.error());
  }
  auto directory = storage::DataDirectory::inspect(wire::content_format, disk, from);
  if (!directory && directory.error().code == ErrorCode::corrupt) {
    // The identity file is lost. The identity that can be inferred from the log is enough for a rescue.
    directory = storage::DataDirectory::open_nameless(wire::content_format, disk, from, NodeId{});
  }
  if (!directory) {
    return std::unexpected(directory.error());
  }
  StopWatch stop(nullptr);
  tree::Tree tree = tree::Tree::for_loading();
  MonoTime snapshot_read{};
  auto inspection =
      storage::inspect_log(*directory, read_state(*directory, stop, tree, snapshot_read), {}, is_import_origin);
  if (!inspection) {
    return std::unexpected(inspection.error());
  }
  storage::Recovery& recovery = inspection->recovery;
  if (const Result<void> added = storage::add_salvaged_entries(*directory, recovery); !added) {
    return std::unexpected(added.error());
  }
  if (Result<void> possible = refuse_to_rescue(*directory, *inspection); !possible) {
    return std::unexpected(possible.error());
  }
  RescueReport report{.done = act, .text = storage::describe(*directory, *inspection)};
  const End end = end_of(*inspection);
  const NodeId former = number_of(directory->identity(), recovery);
  const NodeId node = id.value_or(former);
  replica::Restored restored = with_tree(host::stored_log(*directory, paxos::Cluster{}, recovery), std::move(tree));
  const paxos::Backup backup = host::identify_backup(restored.log, restored.header);
  replica::Survivor survivor(std::move(restored), Prng(host::true_random()));
  const Result<std::size_t> sessions = survivor.end_sessions();
  if (!sessions) {
    return std::unexpected(sessions.error());
  }
  report.text += describe(end, survivor.tree(), *sessions);
  if (node != former) {
    report.text += fmt::format("renumbered: this was server {}, and becomes server {}, as its file myid says\n",
                               raw(former), raw(node));
  }
  if (act) {
    if (Result<void> written = write_directory(disk, to, {.survivor = survivor, .backup = backup, .node = node});
        !written) {
      return std::unexpected(written.error());
    }
    report.text += describe_next(to, node);
  }
  return report;
}

Result<replica::Restored> read_backup(const std::string& file, const RestoreProgress& progress) {
  tree::Tree tree = tree::Tree::for_loading();
  const formats::SnapshotSink sink =
      wire::sink_of({.item =
                         [&](const tree::SnapshotItem& item) {
                           if (progress.on_znode_read && std::holds_alternative<tree::ZnodeImage>(item)) {
                             progress.on_znode_read();
                           }
                           return tree.load(item);
                         },
                     .finish = [&tree] { return tree.finish_loading(run_in_parallel); }});
  Result<formats::SnapshotHeader> header = storage::load_backup(wire::content_format, file, sink, run_in_parallel);
  if (!header) {
    return std::unexpected(header.error());
  }
  const WallTime time = tree.last_time();
  return replica::Restored{.log = {.hard_state = {.term = header->point.term, .vote = NodeId{}},
                                   .snapshot = header->point,
                                   .configuration = std::move(header->configuration),
                                   .configuration_entry = header->configuration_entry,
                                   .commit_hint = header->point.index,
                                   .time = time,
                                   .entries = {}},
                           .tree = std::move(tree),
                           .header = std::move(*header)};
}

Result<BackupFacts> check_backup(const std::string& file, const std::function<void(std::size_t)>& on_read) {
  tree::SnapshotChecker checker;
  const formats::SnapshotSink sink = formats::observed(wire::sink_of(checker), on_read);
  const Result<formats::SnapshotHeader> header =
      storage::load_backup(wire::content_format, file, sink, run_in_parallel);
  if (!header) {
    return std::unexpected(header.error());
  }
  return BackupFacts{.znodes = checker.znode_count(),
                     .zxid = Zxid{raw(header->zxid_base) + static_cast<std::int64_t>(raw(header->point.index))},
                     .time = checker.last_cluster_time()};
}

Result<std::string> restore(storage::Disk& disk, const std::string& file, std::string to, NodeId node,
                            const std::optional<PointInTime>& point, const RestoreProgress& progress) {
  const auto begin_step = [&progress](std::string_view step) {
    if (progress.on_step) {
      progress.on_step(step);
    }
  };
  while (to.size() > 1 && to.ends_with('/')) {
    to.pop_back();
  }
  const bool exists = disk.exists(to).value_or(false);
  if (Result<void> free = exists ? refuse_unless_empty(disk, to) : host::refuse_to_overwrite(disk, to); !free) {
    return std::unexpected(free.error());
  }
  Result<replica::Restored> restored = read_backup(file, progress);
  if (!restored) {
    return std::unexpected(restored.error());
  }
  const std::int64_t zxid =
      raw(restored->header.zxid_base) + static_cast<std::int64_t>(raw(restored->log.snapshot.index));
  const WallTime time = restored->tree.last_cluster_time();
  paxos::Backup backup = host::identify_backup(restored->log, restored->header);
  std::string state = fmt::format("zxid 0x{:x} of {}", zxid, describe_time(time));
  if (point) {
    begin_step("replaying the journal");
    const Result<std::int64_t> reached = move_to_point(disk, *restored, *point);
    if (!reached) {
      return std::unexpected(reached.error());
    }
    // Restores of one backup to different points must get different fingerprints.
    backup.fingerprint = checksum(fmt::format("{} {}", *reached, raw(restored->header.zxid_base)), backup.fingerprint);
    state = fmt::format("zxid 0x{:x}, reached with the journal from the backup's {}", *reached, state);
  }
  replica::Survivor survivor(std::move(*restored), Prng(host::true_random()));
  const Result<std::size_t> sessions = survivor.end_sessions();
  if (!sessions) {
    return std::unexpected(sessions.error());
  }
  begin_step("writing the data directory");
  const Origin origin{.survivor = survivor, .backup = backup, .node = node};
  if (Result<void> written = (exists ? fill_directory : write_directory)(disk, to, origin); !written) {
    return std::unexpected(written.error());
  }
  return fmt::format(
      "restored: {} znodes, as of {}\n"
      "closed: {} sessions and their ephemeral znodes; their clients must create new sessions\n{}",
      survivor.tree().znode_count(), state, *sessions, describe_next(to, node));
}

}  // namespace quorate::server
