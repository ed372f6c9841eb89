#include "simulation/sim/incidents/obedient_operator.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "replicated_log/storage/whole_file.hpp"
#include "zookeeper/recovery/accept_loss.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"
#include "zookeeper/recovery/diagnosis/loss_text.hpp"
#include "zookeeper/recovery/report_text.hpp"
#include "zookeeper/recovery/rule_log.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::sim::incidents {

namespace {

using recovery::Source;
using recovery::Step;

Result<void> outcome_of(const auto& result) {
  return result ? Result<void>() : std::unexpected(result.error());
}

// Copies a directory to another machine, as rsync does.
void copy_folder(Disk& from, const std::string& folder, Disk& to, const std::string& copy) {
  (void)to.make_directory(copy);
  for (const std::string& name : from.list(folder).value_or(std::vector<std::string>())) {
    const std::string path = fmt::format("{}/{}", folder, name);
    if (from.count(path + "/") > 0 || from.contents(path).empty()) {
      copy_folder(from, path, to, fmt::format("{}/{}", copy, name));
    } else {
      (void)storage::write_whole_file(to, copy, name, from.contents(path));
    }
  }
}

}  // namespace

void ObedientOperator::work() {
  constexpr int steps_max = 40;
  std::erase_if(said_.gone, [this](NodeId id) { return !site_.at(id).is_gone; });
  std::string seen;
  for (int count = 0; count < steps_max && !site_.judges.violation(); ++count) {
    const host::ServerReports reports = gather_reports();
    const Step step = recovery::next_step(reports, said_);
    const recovery::Advice advice = recovery::advise(reports, step, {.said = said_, .backup_rules = backup_rules_});
    seen = fmt::format("the step is {}: {}", advice.id, advice.reason);
    seen += advice.loss.empty() ? "" : "\nIt loses: " + advice.loss;
    for (const std::vector<std::string>& line : recovery::table_of(reports)) {
      seen += fmt::format("\n  {}", fmt::join(line, " | "));
    }
    site_.tell(seen);
    if (step.kind == Step::Kind::none) {
      oracle_.judge_backup(advice.reason);
      // The operator stays for a moment, in case a server that has just started exits again.
      const bool are_equal = std::ranges::all_of(reports, [&reports](const auto& report) {
        return !report.is_running() ||
               report.end.index == std::ranges::find_if(reports, &host::ServerReport::is_running)->end.index;
      });
      if (!site_.run(are_equal ? 500 : 15'000, [this] {
            return std::ranges::any_of(site_.machines,
                                       [](const Machine& each) { return !each.is_gone && !each.takes_clients(); });
          })) {
        return;
      }
      continue;
    }
    ++steps_[std::string(advice.id)];
    loss_ = advice.loss;
    follow(step, advice, reports);
  }
  if (site_.judges.checks("R-430")) {
    site_.judges.violate("R-430", "the steps do not end; " + seen);
  }
}

host::ServerReports ObedientOperator::gather_reports() {
  site_.run(300);
  auto host = std::ranges::find_if(site_.machines, &Machine::is_running);
  host = host != site_.machines.end() ? host : std::ranges::find(site_.machines, false, &Machine::is_gone);
  if (host == site_.machines.end()) {  // The doctor needs a machine to run on.
    host = site_.machines.begin();
    host->is_gone = false;
    host->disk.replace();
  }
  if (host->member() != nullptr) {
    host->member()->member().ask_for_reports();
    site_.run(500);
  } else if (host->is_running()) {
    site_.run(2200);  // As the admin port does.
  }
  host::ServerReports reports = host->reports();
  for (Machine& machine : site_.machines) {
    host::ServerReport& report = reports[raw(machine.id()) - 1];
    if (&machine != &*host && !std::ranges::contains(visited_, machine.id())) {
      continue;
    }
    if (report.state == host::ServerReport::State::not_seen) {
      report = machine.reports()[raw(machine.id()) - 1];
    }
    if (report.end.cluster != 0) {
      report.rules = recovery::read_rules_of(site_.environment(machine.disk), report);
    }
  }
  return reports;
}

void ObedientOperator::name_backup() {
  const recovery::SavedState backup = site_.read_backup().value();
  said_.backup = backup.end;
  backup.restored.tree.access().for_each([this](const tree::AccessRule& rule) {
    backup_rules_.push_back({.change = wire::encode_access_change({.rule = rule})});
  });
}

bool ObedientOperator::fetch_rules(const recovery::Advice& advice) {
  const std::size_t visits = visited_.size();
  for (const recovery::Instruction& each : advice.instructions) {
    if (each.text.contains("first run this") && !std::ranges::contains(visited_, each.server)) {
      visited_.push_back(each.server);
    }
  }
  return visited_.size() > visits;
}

void ObedientOperator::follow(const Step& step, const recovery::Advice& advice, const host::ServerReports& reports) {
  if (!said_.backup && (step.kind == Step::Kind::name_backup || step.source)) {
    return name_backup();
  }
  if (fetch_rules(advice)) {
    return;
  }
  if (step.cause && step.cause->kind == recovery::KnownCause::Kind::swapped) {
    return swap_back(step, reports);
  }
  if (step.kind != Step::Kind::choose) {
    oracle_.read_loss(advice.loss);
  }
  switch (step.kind) {
    case Step::Kind::look:
      for (const NodeId id : step.servers) {
        (site_.at(id).is_gone ? said_.gone : visited_).push_back(id);
      }
      return;
    case Step::Kind::check_mounts:
      return check_mounts(step);
    case Step::Kind::choose:
      return choose(step);
    case Step::Kind::add_voter:
      site_.machines.front().is_gone = false;
      site_.machines.front().disk.replace();
      std::erase(said_.gone, NodeId{1});
      return;
    case Step::Kind::start:
      oracle_.note_intervention();
      for (const NodeId id : step.servers) {
        site_.at(id).start();
      }
      break;
    case Step::Kind::stop:
      for (const NodeId id : step.servers) {
        site_.at(id).stop();
      }
      break;
    case Step::Kind::accept_loss: {
      Machine& machine = site_.at(step.target);
      if (const auto done = recovery::accept_loss(site_.environment(machine.disk), machine.paths(), /*act=*/true);
          !done) {
        site_.judges.violate("R-430", "the advised command fails: " + done.error().message);
      } else {
        oracle_.restrictions().read(done->text);
      }
      site_.run(10'000);
      break;
    }
    case Step::Kind::set_aside:
    case Step::Kind::go_on:
      // The gone servers may return later. One that cannot serve alone keeps its data, which is the harder case.
      for (const NodeId id : step.fenced) {
        if (site_.quorums.is_quorum_alone(id)) {
          site_.at(id).disk.replace();
        }
      }
      replace_data(step, reports);
      break;
    default:  // No incident has a cause that the other steps could remove, so only time can help.
      site_.run(10'000, [this] {
        return std::ranges::all_of(site_.machines,
                                   [](const Machine& each) { return each.takes_clients() || !each.is_running(); });
      });
  }
  visited_.clear();
}

// Where the doctor recommends no side, the operator keeps the one that it names as longer than the serving one.
void ObedientOperator::choose(const Step& step) {
  const auto rival = std::ranges::find_if(step.sides, &recovery::Side::rivals_serving);
  const NodeId usual = rival != step.sides.end() ? rival->best : step.sides.front().best;
  said_.kept = chooses_freely_ ? step.sides[site_.prng.below(step.sides.size())].best : usual;
}

void ObedientOperator::swap_back(const Step& step, const host::ServerReports& reports) {
  oracle_.note_intervention();
  std::map<NodeId, Disk> volumes;
  for (const NodeId id : step.servers) {
    site_.at(id).stop();
    volumes.emplace(recovery::report_at(reports, id).owner, site_.at(id).disk);
  }
  for (const auto& [owner, volume] : volumes) {
    site_.at(owner).disk = volume;
    site_.at(owner).disk.restart();
  }
  visited_.clear();
}

void ObedientOperator::check_mounts(const Step& step) {
  bool has_changed = false;
  for (const NodeId id : step.servers) {
    if (Machine& machine = site_.at(id); machine.hidden) {
      oracle_.note_intervention();
      machine.stop();
      machine.disk = *std::exchange(machine.hidden, std::nullopt);
      has_changed = true;
    }
  }
  if (has_changed) {
    visited_.clear();
  } else {
    said_.mounts_checked.insert(said_.mounts_checked.end(), step.servers.begin(), step.servers.end());
  }
}

void ObedientOperator::replace_data(const Step& step, const host::ServerReports& reports) {
  oracle_.note_intervention();
  for (const NodeId id : step.servers) {
    site_.at(id).stop();
  }
  bool goes_on = !step.source || run_command(site_.at(step.target), [&] { return write_source(step, reports); });
  for (const NodeId id : step.servers) {
    Machine& machine = site_.at(id);
    goes_on = goes_on &&
              (id == step.target || run_command(machine, [&] {
                 return outcome_of(recovery::set_aside(site_.environment(machine.disk), machine.paths(), /*act=*/true));
               }));
  }
  // After an interruption, a supervisor may start the servers with what they have.
  if (goes_on || site_.prng.chance(1, 2)) {
    for (const NodeId id : step.servers) {
      site_.at(id).start(goes_on && step.needs_found && id == step.target);
    }
  }
}

Result<void> ObedientOperator::write_source(const Step& step, const host::ServerReports& reports) {
  const Source& source = *step.source;
  Machine& target = site_.at(step.target);
  storage::Paths from = source.kind == Source::Kind::aside ? storage::set_aside_paths(target.paths()) : target.paths();
  if (source.kind == Source::Kind::directory && recovery::report_at(reports, source.server).is_restored()) {
    from.log = from.data;
  }
  if (source.server != NodeId{} && source.server != step.target) {
    target.disk.erase_all("data/copy");
    for (const std::string& folder : {from.data, from.log}) {
      copy_folder(site_.at(source.server).disk, folder, target.disk, "data/copy");
    }
    target.disk.erase_all("data/copy/quorate.lock");
    from = {.data = "data/copy", .log = "data/copy"};
  }
  const recovery::Environment environment = site_.environment(target.disk);
  recovery::TargetOptions to{
      .paths = target.paths(),
      .sets_aside = true,
      .replaces_other_cluster = recovery::replaces_other_cluster(source, recovery::report_at(reports, step.target))};
  to.waives_lock_hold = recovery::keeps_every_write(reports, step, {.said = said_});
  const std::string journal = source.has_journal ? from.data + "/history" : "";
  const auto read = [this](const Result<std::string>& report) {
    oracle_.restrictions().read(report.value_or(""));
    oracle_.judge_kept(report.value_or(""));
    return outcome_of(report);
  };
  if (source.kind != Source::Kind::backup) {
    return read(
        recovery::rescue(environment, {.from = from, .to = to, .node = target.id(), .journal = journal, .act = true}));
  }
  const recovery::PointInTime point{.journal = journal, .zxid = static_cast<std::int64_t>(source.end.zxid)};
  return read(recovery::restore(environment, {.read_backup = [this] { return site_.read_backup(); },
                                              .to = to,
                                              .node = target.id(),
                                              .point = source.has_journal ? std::optional(point) : std::nullopt}));
}

bool ObedientOperator::run_command(Machine& machine, const std::function<Result<void>()>& command) {
  const bool is_struck = has_mishap();
  if (is_struck) {
    const std::uint64_t operation = 1 + site_.prng.below(site_.prng.chance(1, 2) ? 40 : 150);
    machine.disk.crash_at(operation, site_.prng.chance(1, 2));
    site_.tell(fmt::format("a command on server {} is interrupted at operation {}", raw(machine.id()), operation));
    oracle_.restrictions().read(loss_);  // An interrupted command prints no report.
    (void)command();
    machine.disk.fail_no_more();
    machine.lose_power();
    site_.run(100);
    if (site_.prng.chance(1, 2)) {
      return false;
    }
  }
  const Result<void> done = command();
  site_.run(100);
  // A repeated command may refuse, because its work is done.
  if (!done && !(is_struck && done.error().code == ErrorCode::refused)) {
    site_.judges.violate("R-430", "the advised command fails: " + done.error().message);
  }
  return done.has_value();
}

bool ObedientOperator::has_mishap() {
  const bool has = mishaps_left_ > 0 && site_.prng.chance(1, 2);
  mishaps_left_ -= has ? 1U : 0U;
  steps_["that was interrupted"] += has ? 1U : 0U;
  return has;
}

}  // namespace quorate::sim::incidents
