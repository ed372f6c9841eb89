#include "replicated_log/host/startup/start_plan.hpp"

#include <utility>

#include "replicated_log/host/startup/cluster_record.hpp"
#include "replicated_log/host/startup/departure_stage.hpp"
#include "replicated_log/host/startup/empty_guard.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/storage/opening/explain.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {

namespace {

StartFailure::Kind failure_kind(storage::Reason reason) {
  switch (reason) {
    case storage::Reason::kept_out:
    case storage::Reason::diverged:
      return StartFailure::Kind::diverged;
    case storage::Reason::damaged_file:
    case storage::Reason::damaged_log:
      return StartFailure::Kind::damaged;
    case storage::Reason::none:
    case storage::Reason::wrong_id:
    case storage::Reason::old_log:
    case storage::Reason::needs_lines:
    case storage::Reason::has_voters:
    case storage::Reason::must_vote:
    case storage::Reason::no_data:
      return StartFailure::Kind::unusable;
  }
  fail("every reason has a kind of failure");
}

// Whether the action settles the directory's cluster without asking another server. A bootstrap record already names
// the cluster if a crash came before the identity file was updated.
bool settles_cluster_alone(const StartOptions& options, const storage::Plan& plan, const paxos::FoundingState& state) {
  return (plan.action == storage::Action::finish_restore && keeps_backup_unasked(options, state)) ||
         (plan.action == storage::Action::find_cluster && state.cluster);
}

}  // namespace

storage::StartSettings settings_of(const StartOptions& options, storage::Disk& disk, bool is_leaving) {
  storage::StartSettings settings{
      .is_standalone = options.cluster.is_alone(),
      .is_library = options.is_library,
      .is_leaving = is_leaving,
      .is_removed = options.begins_anew,
      .may_be_empty = !options.cluster.is_alone() || may_be_empty(options.cluster, disk, options.paths)};
  for (const formats::ServerLine& line : options.cluster.servers) {
    if (node_id(line.id) == options.node) {
      settings.is_observer = line.observer;
    } else {
      settings.lists_others = true;
      settings.lists_other_voters = settings.lists_other_voters || !line.observer;
    }
    if (!line.observer) {
      settings.listed_voters.push_back(node_id(line.id));
    }
  }
  return settings;
}

storage::Paths paths_to_open(const StartOptions& options, storage::Disk& disk) {
  if (options.paths.log == options.paths.data || disk.exists(options.paths.log + "/log").value_or(true) ||
      !disk.exists(options.paths.data + "/log").value_or(false)) {
    return options.paths;
  }
  StartOptions earlier = options;
  earlier.paths.log = earlier.paths.data;
  const std::optional<storage::Plan> plan = dry_run(earlier, disk).plan;
  return plan && plan->action == storage::Action::end_trial ? earlier.paths : options.paths;
}

Result<storage::Inspection> inspect_as(const StartOptions& options, storage::DataDirectory& directory) {
  return storage::inspect_directory(directory, options.is_node_free ? NodeId{} : options.node,
                                    listed_address(options.cluster, options.node));
}

StartFailure failure_of(const StartOptions& options, const storage::DataDirectory& directory,
                        const storage::Inspection& inspection, const storage::Plan& plan, bool is_dry_run) {
  return {.kind = failure_kind(plan.reason),
          .message = storage::explain_reason(directory, inspection, plan, options.verify_command, is_dry_run)};
}

StartFailure start_failure_of(const Error& error) {
  using enum StartFailure::Kind;
  const StartFailure::Kind otherwise = error.code == ErrorCode::unsupported ? newer_format : unusable;
  return {.kind = error.code == ErrorCode::corrupt ? damaged : otherwise, .message = error.message};
}

Forecast dry_run(const StartOptions& options, storage::Disk& disk, const DryRunOptions& how) {
  const Result<bool> is_leaving = how.ignores_departure ? false : DepartureStage(options, disk).is_due();
  if (!is_leaving) {
    return {.failure = start_failure_of(is_leaving.error())};
  }
  const storage::StartSettings settings = settings_of(options, disk, *is_leaving);
  storage::DataDirectory directory(*options.format, disk, paths_to_open(options, disk));
  Result<storage::Inspection> inspection = inspect_as(options, directory);
  while (inspection) {
    const storage::Plan plan = storage::decide(inspection->findings, settings);
    if (settles_cluster_alone(options, plan, inspection->bootstrap)) {
      inspection->findings.directory = storage::DirectoryState::in_cluster;
    } else if (plan.action == storage::Action::read_log && how.reads_log) {
      inspection = storage::inspect_log(directory, storage::recover(directory, how.sink, how.executor),
                                        std::move(*inspection), options.needs_snapshot);
    } else if (plan.reason == storage::Reason::none) {
      const bool is_accepted = directory.loss() && storage::is_accepted(directory, *directory.loss());
      return {.plan = plan, .acceptance = is_accepted ? storage::explain_acceptance(directory) : ""};
    } else {
      return {.plan = plan, .failure = failure_of(options, directory, *inspection, plan, /*is_dry_run=*/true)};
    }
  }
  return {.failure = start_failure_of(inspection.error())};
}

}  // namespace quorate::host
