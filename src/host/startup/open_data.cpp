#include "host/startup/open_data.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "base/ensure.hpp"
#include "base/text.hpp"
#include "formats/entry/configuration.hpp"
#include "host/startup/cluster_record.hpp"
#include "host/startup/departure_stage.hpp"
#include "host/startup/divergence_mark.hpp"
#include "host/startup/log_opening.hpp"
#include "host/startup/restored_directory.hpp"
#include "host/startup/sole_voter.hpp"

namespace quorate::host {

namespace {

using enum StartFailure::Kind;

std::unexpected<StartFailure> failed(const Error& error) {
  return std::unexpected(start_failure_of(error));
}

bool lists_others(const StartOptions& options) {
  return std::ranges::any_of(options.cluster.servers,
                             [&options](const formats::ServerLine& line) { return line.id != raw(options.node); });
}

Started<std::unique_ptr<storage::DataDirectory>> open_directory(const StartOptions& options, storage::Disk& disk,
                                                                StartEnvironment& environment) {
  Result<storage::DataDirectory> directory = storage::DataDirectory::open(
      *options.format, disk, options.paths, environment.fresh_identity(), options.is_node_free);
  if (!directory) {
    return failed(directory.error());
  }
  if (directory->identity().node != options.node) {
    options.logger.warning(fmt::format("{} belongs to server {}, so that id is used although myid says {}",
                                       options.paths.data, raw(directory->identity().node), raw(options.node)));
  }
  return std::make_unique<storage::DataDirectory>(std::move(*directory));
}

void report_damage(const StartOptions& options, const storage::Recovery& recovery) {
  if (recovery.obstacle) {
    options.logger.warning("an older snapshot and the log after it are used: " + recovery.obstacle->message);
  }
  for (const storage::Damage& damage : recovery.damage) {
    const std::string line = storage::describe(damage);
    const bool is_loud = damage.stops_start || damage.kind == storage::Damage::Kind::bad_snapshot;
    is_loud ? options.logger.error(line) : options.logger.warning(line);
  }
}

// The newest one that the log or the snapshot names; else the founders'.
raft::Configuration newest_configuration(const paxos::Cluster& cluster, const storage::Recovery& recovery) {
  raft::Configuration newest = recovery.header ? recovery.header->configuration : founders_configuration(cluster);
  for (const raft::Entry& entry : recovery.log.recovered.entries) {
    if (entry.kind == raft::EntryKind::configuration) {
      Result<raft::Configuration> configuration = formats::decode_configuration(entry.command.view());
      ensure(configuration.has_value(), "recovery hands out what can be carried out");
      newest = std::move(*configuration);
    }
  }
  return newest;
}

struct Voters {
  bool has_self = false;
  std::string others;
  std::vector<NodeId> learners;

  [[nodiscard]] bool is_self_alone() const { return has_self && others.empty(); }
};

Voters find_voters(const storage::DataDirectory& directory, const paxos::Cluster& cluster,
                   const storage::Recovery& recovery) {
  const NodeId self = directory.identity().node;
  const std::uint64_t own_incarnation = directory.identity().incarnation_high;  // A founder of this id may have gone.
  Voters voters;
  for (const raft::Member& member : newest_configuration(cluster, recovery).members) {
    if (member.id == self) {
      voters.has_self = member.role != raft::MemberRole::learner && member.incarnation_high == own_incarnation;
    } else if (member.role != raft::MemberRole::learner) {
      append_item(voters.others, std::to_string(raw(member.id)));
    } else if (!raft::is_awaited(member)) {
      voters.learners.push_back(member.id);
    }
  }
  return voters;
}

// A server that runs alone decides alone, so nobody else may have a vote. And some member must be listed as a voter,
// because empty servers wait only for those, and could bootstrap another cluster.
std::optional<Error> refuse_role(const StartOptions& options, const storage::DataDirectory& directory,
                                 const Voters& voters) {
  const NodeId self = directory.identity().node;
  if (options.cluster.is_alone() && !voters.others.empty()) {
    return Error{
        ErrorCode::refused,
        fmt::format("the data in {} belongs to a cluster in which server {} is also a voter, but the "
                    "configuration is standalone: add the server lines of all members, or use quorate rescue if the "
                    "others are gone for good",
                    directory.paths().data, voters.others)};
  }
  const formats::ServerLine* own = options.cluster.find(self);
  const auto is_listed_as_voter = [&options](NodeId id) {
    const formats::ServerLine* const line = options.cluster.find(id);
    return line != nullptr && !line->observer;
  };
  if (voters.is_self_alone() && own != nullptr && own->observer &&
      std::ranges::none_of(voters.learners, is_listed_as_voter)) {
    return Error{
        ErrorCode::refused,
        fmt::format(
            "server {} is the only voter of its cluster, but its line says "
            "observer: change it to participant in every server's configuration until the new voters have joined",
            raw(self))};
  }
  return std::nullopt;
}

Error begun_by_member(const StartOptions& options) {
  return Error{ErrorCode::refused, fmt::format("the data directory {} was created for a cluster, but the configuration "
                                               "is standalone: add the server lines, or choose another directory",
                                               options.paths.data)};
}

// Which cluster this directory belongs to, durably; found first if it belongs to none yet.
Started<paxos::Cluster> settle_cluster(const StartOptions& options, storage::DataDirectory& directory,
                                       StartEnvironment& environment) {
  Result<paxos::FoundingState> state = founding_state(options.cluster, directory);
  if (state && state->restore.backup) {
    if (const Result<void> begun = directory.begin_start(0, clock_for_starts(options.cluster, environment.wall_time()));
        !begun) {
      return failed(begun.error());
    }
    if (const Started<void> settled = finish_restore(options, directory, *state, environment); !settled) {
      return std::unexpected(settled.error());
    }
    state = founding_state(options.cluster, directory);
  }
  if (!state) {
    return failed(state.error());
  }
  const storage::Identity& identity = directory.identity();
  if (state->cluster && (identity.cluster_high != 0 || identity.cluster_low != 0)) {
    return std::move(*state->cluster);
  }
  if (options.cluster.is_alone()) {
    return failed(begun_by_member(options));
  }
  // Nothing else is there yet that a newer version could have written.
  if (const Result<void> begun = directory.begin_start(0, clock_for_starts(options.cluster, environment.wall_time()));
      !begun) {
    return failed(begun.error());
  }
  Started<paxos::Cluster> cluster = environment.find_cluster(directory, *state);
  if (!cluster) {
    return cluster;
  }
  if (const Result<void> joined = directory.join_cluster(cluster->id.high, cluster->id.low); !joined) {
    return failed(joined.error());
  }
  return cluster;
}

// Damage that may have cost something, and a cluster that is not meant to be one.
std::optional<StartFailure> refuse(const StartOptions& options, const storage::DataDirectory& directory,
                                   const Voters& voters, const storage::Recovery& recovery, bool is_damaged) {
  report_damage(options, recovery);
  if (is_damaged) {
    std::string message = fmt::format("the data in {} is damaged (see above), and acknowledged writes may be missing",
                                      options.paths.data);
    if (recovery.has_unreadable) {
      message += ". Nothing was changed, so start again if the read errors pass";
    }
    if (options.cluster.is_alone()) {
      message += "; restore a backup, or see what would be lost with: " + options.verify_command;
    }
    return StartFailure{.kind = damaged, .message = std::move(message)};
  }
  if (directory.is_copy()) {
    options.logger.warning(
        fmt::format("{} was restored from a copy: writes and votes made after the copy are missing from it",
                    directory.paths().data));
  }
  if (const std::optional<Error> role = refuse_role(options, directory, voters)) {
    return start_failure_of(*role);
  }
  return std::nullopt;
}

// a promise was given to others, if at all: to those that the log knows, or that this server was listed with.
void settle_doubt(const StartOptions& options, const storage::DataDirectory& directory, const Voters& voters,
                  storage::LogContents& log) {
  const bool has_others = !voters.others.empty() || lists_others(options);
  // With a slot of the identity file, a crash may have taken the only other trace of the last vote.
  const bool may_lack_vote = directory.has_lost_slot() && log.mark && !log.mark->is_final;
  log.recovered.may_lack_last = (log.recovered.may_lack_last || may_lack_vote) && has_others;
  log.position.may_lack_last = log.position.may_lack_last || (may_lack_vote && has_others);
}

// Takes `directory` once nothing can go wrong any more.
Started<OpenedData> read_back(const StartOptions& options, std::unique_ptr<storage::DataDirectory>& directory,
                              StartEnvironment& environment) {
  Started<paxos::Cluster> cluster = settle_cluster(options, *directory, environment);
  if (!cluster) {
    return std::unexpected(cluster.error());
  }
  std::optional<Result<storage::Recovery>> read = environment.recover(*directory);
  // Before damage is judged: a snapshot that was left off is none.
  if (!read) {
    return start_failure(stopped, "stopped while loading the data");
  }
  Result<storage::Recovery>& recovery = *read;
  if (!recovery) {
    return failed(recovery.error());
  }
  const Voters voters = find_voters(*directory, *cluster, *recovery);
  settle_doubt(options, *directory, voters, recovery->log);
  // The damage may have hidden the configuration that names the others.
  const bool has_peers = !options.cluster.is_alone();
  const Result<std::optional<storage::LogCut>> planned = plan_repair(*directory, *recovery, has_peers);
  if (!planned) {
    return failed(planned.error());
  }
  const std::optional<storage::LogCut>& cut = *planned;
  const bool is_incomplete = directory->loss() ? !has_peers && !storage::is_accepted(*directory, *directory->loss())
                                               : !recovery->snapshot && environment.needs_snapshot(*directory);
  if (std::optional<StartFailure> refusal =
          refuse(options, *directory, voters, *recovery, !cut && (!recovery->may_start() || is_incomplete))) {
    return std::unexpected(std::move(*refusal));
  }
  // The first writes: what is here is known to be this version's to continue.
  if (!directory->has_begun_start()) {
    if (const Result<void> begun =
            directory->begin_start(recovery->starts, clock_for_starts(options.cluster, environment.wall_time()));
        !begun) {
      return failed(begun.error());
    }
  }
  const Result<bool> awaits_voters = must_await_voters(options, *directory, newest_configuration(*cluster, *recovery));
  if (!awaits_voters) {
    return failed(awaits_voters.error());
  }
  if (voters.is_self_alone() && lists_others(options) && !cut && !directory->loss()) {
    const Started<bool> has_grown = environment.avoid_second_cluster(*directory, *cluster);
    if (!has_grown) {
      return std::unexpected(has_grown.error());
    }
    // The others may have votes by now: perhaps its disk is an old one, from the time when it was alone (F-706).
    recovery->log.recovered.may_lack_last = recovery->log.recovered.may_lack_last || *has_grown;
    recovery->log.position.may_lack_last = recovery->log.recovered.may_lack_last;
  }
  Result<std::unique_ptr<storage::Wal>> wal = open_log(options, *directory, cut, *recovery);
  if (!wal) {
    return failed(wal.error());
  }
  OpenedData opened{.directory = nullptr,
                    .wal = std::move(*wal),
                    .stored = stored_log(*directory, *cluster, *recovery),
                    .cluster = std::move(*cluster),
                    .findings = find_at_start(*directory, *recovery, environment.wall_time()),
                    .is_sole_voter = voters.is_self_alone()};
  const bool has_run = recovery->log.mark && raw(recovery->log.mark->last.index) != 0;
  mend_founding(options.logger, *directory, has_run, opened.findings.repairs);
  opened.stored.is_forming = *awaits_voters;
  opened.directory = std::move(directory);
  return opened;
}

// What to do about damage where there are others: they may have everything, and fill this server anew. A
// failure: they cannot, and nothing was changed.
Started<OpenedData> begin_anew(const StartOptions& options, const StartFailure& damage,
                               std::unique_ptr<storage::DataDirectory> directory, StartEnvironment& environment) {
  const auto is_visible = [&] {
    const std::optional<StartFailure> refusal = predict_refusal(options, directory->disk(), true, {});
    return refusal && refusal->kind == damaged;
  };
  const bool was_visible = damage.kind == damaged && is_visible();
  options.logger.error(damage.message);
  options.logger.warning("checking whether the other servers have a leader from which this server can resync");
  const bool has_diverged = damage.kind == diverged;
  const Started<bool> others = environment.await_leader(directory->identity(), has_diverged);
  if (!others) {
    return std::unexpected(others.error());
  }
  if (!*others) {
    return start_failure(damage.kind,
                         fmt::format("cannot resync: no listed server reports a leader. Nothing was changed. Start a "
                                     "majority of the servers and then this one, or see what would be lost with: {}",
                                     options.verify_command));
  }
  if (was_visible && !is_visible()) {  // a read error has passed, or a volume was mounted, during the wait.
    return start_failure(unusable,
                         fmt::format("the data in {} can be read again. Nothing was changed; start this server again",
                                     options.paths.data));
  }
  Result<void> begun = directory->begin_anew(environment.fresh_identity());
  if (begun = begun ? clear_divergence(*directory) : begun; !begun) {
    return failed(begun.error());
  }
  options.logger.warning(fmt::format(
      "resyncing from the leader; this server votes again once it has caught up. The damaged data is kept in {}",
      storage::set_aside_paths(directory->paths()).data));
  Started<OpenedData> opened = read_back(options, directory, environment);
  if (opened && !has_diverged) {
    opened->findings.repairs.note_repaired(damage.message);
  }
  return opened;
}

}  // namespace

StartFailure start_failure_of(const Error& error) {
  const StartFailure::Kind otherwise = error.code == ErrorCode::unsupported ? newer_format : unusable;
  return {.kind = error.code == ErrorCode::corrupt ? damaged : otherwise, .message = error.message};
}

std::uint64_t clock_for_starts(const ClusterOptions& cluster, WallTime now) {
  return cluster.is_alone() ? 0 : static_cast<std::uint64_t>(std::max<std::int64_t>(raw(now), 1));
}

node::StoredLog stored_log(const storage::DataDirectory& directory, const paxos::Cluster& cluster,
                           storage::Recovery& recovery) {
  node::StoredLog stored{.log = std::move(recovery.log.recovered),
                         .header = recovery.header.value_or(formats::SnapshotHeader{})};
  stored.header.cluster_high = directory.identity().cluster_high;
  stored.header.cluster_low = directory.identity().cluster_low;
  if (stored.log.configuration_entry == raft::LogId{}) {
    stored.log.configuration = founders_configuration(cluster);
  }
  return stored;
}

std::optional<StartFailure> predict_refusal(const StartOptions& options, storage::Disk& disk, bool reads_log,
                                            const Executor& executor) {
  auto peeked = storage::DataDirectory::peek(*options.format, disk, options.paths,
                                             options.is_node_free ? NodeId{} : options.node);
  if (!peeked || !*peeked) {
    return peeked ? std::nullopt : std::optional(start_failure_of(peeked.error()));
  }
  storage::DataDirectory& directory = **peeked;
  const Result<paxos::FoundingState> state = founding_state(options.cluster, directory);
  if (!state) {
    return start_failure_of(state.error());
  }
  if (state->restore.backup) {
    return std::nullopt;  // What becomes of its data depends on the other servers.
  }
  if (!state->cluster || (directory.identity().cluster_high == 0 && directory.identity().cluster_low == 0)) {
    return options.cluster.is_alone() ? std::optional(start_failure_of(begun_by_member(options))) : std::nullopt;
  }
  if (!reads_log) {
    return std::nullopt;
  }
  // Snapshots are checked without building a state, which would take as much memory as the server.
  const Result<storage::Recovery> recovery = storage::recover(directory, {}, executor);
  if (!recovery) {
    return start_failure_of(recovery.error());
  }
  const Result<std::optional<storage::LogCut>> cut = plan_repair(directory, *recovery, !options.cluster.is_alone());
  if (!cut) {
    return start_failure_of(cut.error());
  }
  if (!recovery->may_start() && !*cut) {
    return StartFailure{.kind = damaged,
                        .message = fmt::format("the data in {} is damaged; for details run {}", options.paths.data,
                                               options.verify_command)};
  }
  const std::optional<Error> role = refuse_role(options, directory, find_voters(directory, *state->cluster, *recovery));
  return role ? std::optional(start_failure_of(*role)) : std::nullopt;
}

namespace {

Started<OpenedData> open_as_found(const StartOptions& options, storage::Disk& disk, StartEnvironment& environment) {
  if (std::optional<std::string> words = find_divergence(disk, options.paths.data)) {
    return start_failure(diverged, std::move(*words));
  }
  Started<std::unique_ptr<storage::DataDirectory>> directory = open_directory(options, disk, environment);
  if (!directory) {
    const StartFailure& failure = directory.error();
    if (failure.kind == damaged && !options.cluster.is_alone()) {
      auto nameless = storage::DataDirectory::open_nameless(*options.format, disk, options.paths, options.node);
      if (nameless) {
        return begin_anew(options, failure, std::make_unique<storage::DataDirectory>(std::move(*nameless)),
                          environment);
      }
      return failed(nameless.error());
    }
    return std::unexpected(failure);
  }
  if (options.begins_anew) {
    if (const Result<void> begun = (*directory)->begin_anew(environment.fresh_identity()); !begun) {
      return failed(begun.error());
    }
    options.logger.warning(
        fmt::format("the cluster has removed this data directory, or refused it as a copy: rejoining with "
                    "empty data. The old data is kept in {}",
                    storage::set_aside_paths((*directory)->paths()).data));
  }
  if (wants_resync(**directory)) {
    const StartFailure failure{.kind = diverged, .message = "this server's state has diverged from the cluster's"};
    return options.cluster.is_alone() ? std::unexpected(failure)
                                      : begin_anew(options, failure, std::move(*directory), environment);
  }
  if (const Result<void> cleared = clear_divergence(**directory); !cleared) {
    return failed(cleared.error());
  }
  Started<OpenedData> opened = read_back(options, *directory, environment);
  if (opened || opened.error().kind != damaged) {
    return opened;
  }
  if (options.cluster.is_alone()) {
    return opened;
  }
  return begin_anew(options, opened.error(), std::move(*directory), environment);
}

}  // namespace

Started<OpenedData> open_data(const StartOptions& options, storage::Disk& disk, StartEnvironment& environment) {
  for (DepartureStage departure(options, disk, environment);;) {
    if (const Result<void> left = departure.leave(); !left) {
      return failed(left.error());
    }
    Started<OpenedData> opened = open_as_found(options, disk, environment);
    if (!opened) {
      return opened;
    }
    if (!departure.must_found(*opened)) {
      departure.report(*opened);
      return opened;
    }
    if (const Result<void> founded = departure.found(std::move(*opened)); !founded) {
      return failed(founded.error());
    }
  }
}

}  // namespace quorate::host
