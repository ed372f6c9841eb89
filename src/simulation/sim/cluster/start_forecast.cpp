#include "simulation/sim/cluster/start_forecast.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::sim {

namespace {

std::string identity_bytes(const Disk& disk) {
  const std::string path = machine_paths.data + "/identity";
  return disk.holds(path) ? disk.contents(path) : std::string();
}

bool has_call_fault(const Disk& disk) {
  return disk.passing() && disk.passing()->call > 0;
}

}  // namespace

StartForecast::StartForecast(const host::StartOptions& options, const Disk& disk)
    : disk_(disk),
      identity_before_(identity_bytes(disk)),
      had_faults_(disk.has_faults()),
      had_call_fault_(has_call_fault(disk)) {
  Disk copy = disk;
  if (std::optional<Disk::Passing> passing = copy.passing()) {
    passing->call = 0;
    copy.set_passing(passing);
  }
  forecast_ = host::dry_run(options, copy);
  has_written_ = copy.operations() != disk.operations();
}

bool StartForecast::was_disturbed(const host::Started<host::OpenedData>& data) const {
  const bool has_disk_error = !data && data.error().kind == host::StartFailure::Kind::unusable;
  return disk_.has_crashed() || (had_call_fault_ && !has_call_fault(disk_)) ||
         (had_faults_ && has_disk_error && forecast_.plan);
}

std::optional<std::string> StartForecast::find_difference(const MachineStart& start,
                                                          const host::Started<host::OpenedData>& data) const {
  if (has_written_) {
    return "its dry run has changed the disk";
  }
  const bool has_same_plan = !forecast_.plan || std::ranges::count(start.plans, *forecast_.plan) > 0;
  if (has_same_plan && fits_outcome(start, data)) {
    return std::nullopt;
  }
  std::string rows;
  for (const storage::Plan& plan : start.plans) {
    rows += fmt::format(" {}", plan.row);
  }
  return fmt::format("its dry run predicted row {} ({}), but its start took the rows{} ({})",
                     forecast_.plan.value_or(storage::Plan{}).row,
                     forecast_.failure ? forecast_.failure->message : "no failure", rows,
                     data ? "no failure" : data.error().message);
}

bool StartForecast::fits_outcome(const MachineStart& start, const host::Started<host::OpenedData>& data) const {
  using storage::Action;
  const bool has_failed_alike = !data && forecast_.failure && data.error().kind == forecast_.failure->kind;
  const bool is_unchanged = identity_bytes(disk_) == identity_before_;
  if (!forecast_.plan) {
    return has_failed_alike;
  }
  const storage::Plan& plan = *forecast_.plan;
  switch (plan.action) {
    case Action::refuse:
      return has_failed_alike && !start.asks_for_leader &&
             (is_unchanged || start.plans.front().action == Action::finish_restore ||
              start.plans.front().action == Action::find_cluster);
    case Action::resync:
      return start.has_found_leader ? !is_unchanged : has_failed_alike && start.asks_for_leader;
    case Action::end_trial:
      return !is_unchanged;
    case Action::settle_copy:
      return start.copy_fate ? !is_unchanged : is_unchanged && start.asks_about_copy;
    case Action::start:
      return data && !data->stored.log.loss && data->stored.log.may_lack_last == plan.is_in_doubt;
    case Action::ask_then_start:
      return start.has_found_member ? data && !data->stored.log.loss : start.checks_for.has_value();
    case Action::cut_and_fetch:
    case Action::resume_repair:
      return data && data->stored.log.loss && data->stored.log.may_lack_last == plan.is_in_doubt;
    default:
      return start.plans.front() == plan;  // The further steps depend on the other servers.
  }
}

}  // namespace quorate::sim
