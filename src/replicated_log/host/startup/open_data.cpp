#include "replicated_log/host/startup/open_data.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/host/disk/member_levels_file.hpp"
#include "replicated_log/host/startup/departure_stage.hpp"
#include "replicated_log/host/startup/directory_report.hpp"
#include "replicated_log/host/startup/empty_guard.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/host/startup/sole_voter.hpp"
#include "replicated_log/host/startup/start_findings.hpp"
#include "replicated_log/host/startup/start_plan.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/directory/lineage_file.hpp"
#include "replicated_log/storage/opening/apply.hpp"
#include "replicated_log/storage/opening/explain.hpp"
#include "replicated_log/storage/opening/trial.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {

namespace {

std::unexpected<StartFailure> failed(const Error& error) {
  return std::unexpected(start_failure_of(error));
}

Started<void> as_started(const Result<void>& result) {
  return result ? Started<void>() : failed(result.error());
}

// StartDriver carries out the actions of the start table, one after the other, until the log is open or the start has
// failed. It decides nothing itself, but adds what the storage cannot do: asking the other servers, and logging.
class StartDriver {
 public:
  StartDriver(const StartOptions& options, storage::Disk& disk, StartEnvironment& environment,
              DepartureStage& departure, bool is_leaving)
      : options_(options),
        disk_(disk),
        environment_(environment),
        departure_(departure),
        settings_(settings_of(options, disk, is_leaving)) {}

  Started<OpenedData> run();

 private:
  Started<void> carry_out(const storage::Plan& plan);
  Started<void> claim();
  Started<void> adopt(Result<storage::Inspection> inspection);
  Started<void> read_log();
  Started<void> begin_writing();
  Started<void> find_cluster();
  Started<void> finish_restore();
  Started<void> leave_cluster();
  Started<void> end_trial(const storage::Plan& plan);
  Started<void> give_new_identity(const storage::Plan& plan);
  Started<void> resync(const storage::Plan& plan);
  Started<void> settle_copy(const storage::Plan& plan);
  Started<void> open_log(storage::Plan plan);
  void publish_report(const storage::Plan& plan) const;
  void log(const std::vector<storage::Notice>& notices) const;

  const StartOptions& options_;
  storage::Disk& disk_;
  StartEnvironment& environment_;
  DepartureStage& departure_;
  storage::StartSettings settings_;
  std::unique_ptr<storage::DataDirectory> directory_;
  storage::Inspection inspection_;
  std::optional<StartFailure> resynced_for_;  // The reason for the resync, if this start has made one.
  std::optional<OpenedData> opened_;
};

Started<OpenedData> StartDriver::run() {
  constexpr int steps_max = 32;
  Started<void> done = claim();
  for (int step = 0; done && !opened_; ++step) {
    if (step == steps_max) {
      return start_failure(StartFailure::Kind::unusable, options_.paths.data + " keeps changing during the start");
    }
    const storage::Plan plan = storage::decide(inspection_.findings, settings_);
    environment_.note_plan(plan);
    publish_report(plan);
    done = carry_out(plan);
  }
  if (!done) {
    return std::unexpected(done.error());
  }
  return std::move(*opened_);
}

Started<void> StartDriver::carry_out(const storage::Plan& plan) {
  using storage::Action;
  switch (plan.action) {
    case Action::read_log:
      return read_log();
    case Action::find_cluster:
      return find_cluster();
    case Action::finish_restore:
      return finish_restore();
    case Action::leave_cluster:
      return leave_cluster();
    case Action::end_trial:
      return end_trial(plan);
    case Action::create:
    case Action::set_aside:
      return give_new_identity(plan);
    case Action::resync:
      return resync(plan);
    case Action::settle_copy:
      return settle_copy(plan);
    case Action::start:
    case Action::ask_then_start:
    case Action::cut_and_fetch:
    case Action::resume_repair:
      return open_log(plan);
    case Action::refuse:
      return std::unexpected(failure_of(options_, *directory_, inspection_, plan, /*is_dry_run=*/false));
  }
  fail("every action is carried out");
}

Started<void> StartDriver::claim() {
  directory_ = std::make_unique<storage::DataDirectory>(*options_.format, disk_, paths_to_open(options_, disk_));
  const Result<void> claimed = directory_->claim();
  return claimed ? adopt(inspect_as(options_, *directory_)) : failed(claimed.error());
}

Started<void> StartDriver::adopt(Result<storage::Inspection> inspection) {
  if (!inspection) {
    return failed(inspection.error());
  }
  inspection_ = std::move(*inspection);
  return {};
}

Started<void> StartDriver::read_log() {
  if (const NodeId stored = directory_->identity().node; stored != options_.node && options_.is_node_free) {
    options_.logger.warning(fmt::format("{} belongs to server {}, so that id is used although myid says {}",
                                        options_.paths.data, raw(stored), raw(options_.node)));
  }
  std::optional<Result<storage::Recovery>> read = environment_.recover(*directory_);
  if (!read) {  // An interrupted load is not damage.
    return start_failure(StartFailure::Kind::stopped, "stopped while loading the data");
  }
  Started<void> done = adopt(storage::inspect_log(*directory_, std::move(*read), inspection_, options_.needs_snapshot));
  if (done) {
    log(storage::explain_findings(*directory_, inspection_));
  }
  return done;
}

Started<void> StartDriver::begin_writing() {
  const std::uint64_t clock = clock_for_starts(options_.cluster, environment_.wall_time());
  return as_started(storage::begin_writing(*directory_, inspection_, clock));
}

// A directory without a cluster has no log that a newer version could have written, so writing is safe.
Started<void> StartDriver::find_cluster() {
  if (Started<void> begun = begin_writing(); !begun) {
    return begun;
  }
  const Started<paxos::Cluster> cluster = environment_.find_cluster(*directory_, inspection_.bootstrap);
  if (!cluster) {
    return std::unexpected(cluster.error());
  }
  inspection_.bootstrap.cluster = *cluster;
  inspection_.findings.directory = storage::DirectoryState::in_cluster;
  return as_started(directory_->join_cluster(cluster->id.high, cluster->id.low));
}

Started<void> StartDriver::finish_restore() {
  if (auto begun = begin_writing(); !begun) {
    return begun;
  }
  if (auto finished = host::finish_restore(options_, *directory_, inspection_.bootstrap, environment_); !finished) {
    return finished;
  }
  return adopt(inspect_as(options_, *directory_));
}

Started<void> StartDriver::leave_cluster() {
  directory_.reset();  // The stage locks the directory itself.
  settings_.is_leaving = false;
  const Result<void> left = departure_.leave(environment_);
  return left ? claim() : failed(left.error());
}

Started<void> StartDriver::end_trial(const storage::Plan& plan) {
  if (const Result<void> ended = storage::end_trial(*directory_); !ended) {
    return failed(ended.error());
  }
  log(storage::explain_action(*directory_, inspection_, plan));
  directory_.reset();
  const Started<void> noted = environment_.on_emptied();
  return noted ? claim() : noted;
}

Started<void> StartDriver::give_new_identity(const storage::Plan& plan) {
  if (const Result<void> given = storage::give_new_identity(*directory_, plan, environment_.fresh_identity()); !given) {
    return failed(given.error());
  }
  log(storage::explain_action(*directory_, inspection_, plan));
  // If a removed server's directory has only just been created, it is still set aside in the next step. The folder
  // `damaged` then keeps the server from bootstrapping a new cluster.
  settings_.is_removed = settings_.is_removed && plan.action == storage::Action::create;
  return adopt(inspect_as(options_, *directory_));
}

Started<void> StartDriver::resync(const storage::Plan& plan) {
  const StartFailure reason = failure_of(options_, *directory_, inspection_, plan, /*is_dry_run=*/false);
  if (resynced_for_) {
    return std::unexpected(reason);  // A second resync would replace the data that the first one has set aside.
  }
  // The damage may disappear during the wait, if a read error ends or a volume is mounted, so a dry run has to
  // confirm it afterwards. The exception is a snapshot that only the application rejects, which no dry run notices.
  const auto look_again = [this] { return dry_run(options_, disk_, {.ignores_departure = true}); };
  const bool has_corrupt_snapshot = std::ranges::any_of(inspection_.recovery.damage, [](const storage::Damage& damage) {
    return damage.fault.cause == storage::Fault::Cause::snapshot_corrupt;
  });
  const bool must_confirm = !has_corrupt_snapshot || look_again().resyncs();
  inspection_.recovery = {};  // The entries may take much memory.
  if (inspection_.findings.directory == storage::DirectoryState::no_identity) {
    if (const Result<void> inferred = directory_->infer_identity(options_.node); !inferred) {
      return failed(inferred.error());
    }
  }
  options_.logger.error(reason.message);
  options_.logger.warning("checking whether the other servers have a leader from which this server can resync");
  const Started<bool> has_leader =
      environment_.await_leader(directory_->identity(), /*is_endless=*/plan.reason == storage::Reason::diverged);
  if (!has_leader) {
    return std::unexpected(has_leader.error());
  }
  if (!*has_leader) {
    return start_failure(reason.kind, storage::explain_no_leader(options_.verify_command));
  }
  if (must_confirm) {
    if (const Forecast now = look_again(); !now.resyncs()) {
      return now.plan ? start_failure(StartFailure::Kind::unusable, storage::explain_passed_fault(*directory_))
                      : std::unexpected(*now.failure);
    }
  }
  resynced_for_ = reason;
  return give_new_identity(plan);
}

Started<void> StartDriver::settle_copy(const storage::Plan& plan) {
  options_.logger.warning(
      failure_of(options_, *directory_, inspection_, plan, /*is_dry_run=*/false).message +
      ". This server waits for a leader, or for all listed voters; run quorate doctor for the next step");
  const Started<CopyFate> fate = environment_.settle_copy(directory_->identity());
  if (!fate) {
    return std::unexpected(fate.error());
  }
  if (*fate == CopyFate::set_aside) {
    return give_new_identity(plan);
  }
  node::StoredLog stored = stored_log(*directory_, paxos::Cluster{}, inspection_.recovery);
  const Result<void> staged = departure_.found_from_copy(*directory_, std::move(stored), environment_);
  return staged ? leave_cluster() : failed(staged.error());
}

// Tells the other servers what this one holds while it carries out `plan`. An intact member is not read a second time.
void StartDriver::publish_report(const storage::Plan& plan) const {
  using enum storage::Action;
  if (options_.cluster.report_exchange == nullptr || plan.action == refuse) {
    return;
  }
  ServerReport report = blank_report(options_);
  report.state = ServerReport::State::loading;
  if (plan.action != storage::Action::read_log && plan.action != create && plan.action != set_aside &&
      plan.action != storage::Action::leave_cluster) {
    const bool is_intact = (plan.action == start || plan.action == ask_then_start) &&
                           inspection_.recovery.log.position.last_index != Index{};
    report = is_intact ? report_of(options_, *directory_, inspection_) : read_report(options_, disk_);
    report.state = ServerReport::State::waiting;
  }
  options_.cluster.report_exchange->set_listed(options_.cluster.servers);
  options_.cluster.report_exchange->set_own(std::move(report));
}

Started<void> StartDriver::open_log(storage::Plan plan) {
  ensure(inspection_.bootstrap.cluster.has_value(), "only a directory that belongs to a cluster has a log");
  const paxos::Cluster& cluster = *inspection_.bootstrap.cluster;
  if (Started<void> begun = begin_writing(); !begun) {
    return begun;
  }
  if (const auto removed = remove_initialize_file(*directory_); !removed) {
    return failed(removed.error());
  }
  if (const auto discarded = departure_.discard_restore(); !discarded) {
    return failed(discarded.error());
  }
  const Result<bool> awaits_voters = must_await_voters(options_, *directory_, inspection_.configuration);
  if (!awaits_voters) {
    return failed(awaits_voters.error());
  }
  if (plan.action == storage::Action::ask_then_start) {
    const Started<bool> has_grown = environment_.avoid_second_cluster(*directory_, cluster);
    if (!has_grown) {
      return std::unexpected(has_grown.error());
    }
    // This may be an old copy of the directory, from before the other servers became voters (F-706).
    plan.is_in_doubt = plan.is_in_doubt || *has_grown;
  }
  const std::vector<storage::Notice> notices = storage::explain_action(*directory_, inspection_, plan);
  std::vector<node::ReportedLevel> member_levels = renew_member_levels(*directory_, inspection_.recovery.starts);
  if (options_.before_log) {
    options_.before_log(*directory_, inspection_.recovery.starts);
  }
  Result<std::unique_ptr<storage::Wal>> wal = storage::open_log(*directory_, plan, inspection_, options_.wal);
  if (!wal) {
    return failed(wal.error());
  }
  log(notices);
  if (directory_->expects_late_mount()) {
    options_.logger.warning(storage::explain_late_mount(*directory_));
  }
  warn_of_missing_birth(options_.logger, *directory_, !options_.cluster.is_alone());
  storage::Recovery& recovery = inspection_.recovery;
  StartFindings findings = find_at_start(*directory_, recovery, environment_.wall_time());
  findings.member_levels = std::move(member_levels);
  const bool has_run = recovery.log.mark && raw(recovery.log.mark->last.index) != 0;
  mend_founding(options_.logger, *directory_, has_run, findings.repairs);
  if (resynced_for_ && resynced_for_->kind == StartFailure::Kind::damaged) {
    findings.repairs.note_repaired(resynced_for_->message);
  }
  node::StoredLog stored = stored_log(*directory_, cluster, recovery);
  stored.log.is_copy = directory_->is_doubted_copy();
  stored.log.awaits_vote_floor = !options_.cluster.is_alone();
  stored.lineage = storage::read_lineage(*directory_);
  stored.is_forming = *awaits_voters;
  opened_ = OpenedData{.directory = std::move(directory_),
                       .wal = std::move(*wal),
                       .stored = std::move(stored),
                       .cluster = cluster,
                       .findings = std::move(findings),
                       .is_sole_voter = inspection_.findings.members.is_self_sole_voter()};
  return {};
}

void StartDriver::log(const std::vector<storage::Notice>& notices) const {
  for (const storage::Notice& notice : notices) {
    if (notice.level == storage::Notice::Level::error) {
      options_.logger.error(notice.text);
    } else if (notice.level == storage::Notice::Level::warning) {
      options_.logger.warning(notice.text);
    } else {
      options_.logger.info(notice.text);
    }
  }
}

}  // namespace

Started<OpenedData> open_data(const StartOptions& options, storage::Disk& disk, StartEnvironment& environment) {
  // After an accepted loss, the data may have been opened only to write a new cluster's directory. The start is then
  // repeated with that directory.
  for (DepartureStage departure(options, disk);;) {
    const Result<bool> is_leaving = departure.is_due();
    if (!is_leaving) {
      return failed(is_leaving.error());
    }
    Started<OpenedData> opened = StartDriver(options, disk, environment, departure, *is_leaving).run();
    if (!opened) {
      return opened;
    }
    if (!departure.must_found(*opened)) {
      departure.report(*opened, environment.wall_time());
      return opened;
    }
    if (const Result<void> founded = departure.found(std::move(*opened), environment); !founded) {
      return failed(founded.error());
    }
  }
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
    stored.log.configuration = storage::founders_configuration(cluster);
  }
  return stored;
}

}  // namespace quorate::host
