#include "simulation/sim/zookeeper/loss_trial.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/raft/describe.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "simulation/sim/cluster/machine_start.hpp"

namespace quorate::sim {

namespace {

bool is_in_first_cluster(const Server& server) {
  Disk durable = server.disk().durable_copy();
  const auto directory = storage::DataDirectory::peek(server.format(), durable, machine_paths, NodeId{});
  return directory && *directory && (*directory)->identity().cluster_high == simulated_cluster.high;
}

// Returns whether the server has recorded the new cluster on its disk. Asking the running process would be too late,
// because the server can tell others of the new cluster before it restarts as a member.
bool has_recorded_successor(const Server* server) {
  Disk durable = server->disk().durable_copy();
  const auto directory = storage::DataDirectory::peek(server->format(), durable, machine_paths, NodeId{});
  if (!directory || !*directory) {
    return false;
  }
  const auto record = storage::read_founding(**directory).value_or(std::nullopt);
  const std::uint64_t cluster =
      record && record->cluster ? record->cluster->id.high : (*directory)->identity().cluster_high;
  return cluster != 0 && cluster != simulated_cluster.high;
}

// Returns whether the server was restored from a backup and has not joined a cluster since.
bool holds_backup(const Server& server) {
  Disk durable = server.disk().durable_copy();
  const auto directory = storage::DataDirectory::peek(server.format(), durable, machine_paths, NodeId{});
  const auto record =
      directory && *directory ? storage::read_founding(**directory).value_or(std::nullopt) : std::nullopt;
  return record && record->restore.backup && !record->cluster;
}

std::optional<host::Departure> departure_of(const Server& server) {
  Disk durable = server.disk().durable_copy();
  return host::read_departure(durable, machine_paths.data).value_or(std::nullopt);
}

bool is_waiting_member(const Server* server) {
  return server->is_serving() && server->core().repair().is_active() && server->core().leader() == NodeId{};
}

}  // namespace

void LossTrial::run(bool is_needed, const std::function<void(std::int64_t)>& run_for) {
  if (!is_needed && !prng_.chance(1, 4)) {
    return;
  }
  run_for_ = run_for;
  resource_.highest_zxid = static_cast<std::int64_t>(raw(around_.judges.committed()));
  list_members();
  if (around_.judges.excuses("R-424", unless("sole-voter", voters_.size() < 2))) {
    return;
  }
  around_.judges.retire();
  around_.network.mend_all();
  for (Server* server : servers_) {
    server->stop();
  }
  while (clients_.size() < 3) {
    clients_.emplace_back(around_, servers_, resource_);
  }
  if (!is_needed) {
    stage_loss();
  }
  are_clients_active_ = true;
  const bool has_healed = pass(10, 5, [this] { return is_served(); });
  if (around_.judges.checks("R-424") &&
      std::ranges::any_of(listed_, [](const Server* each) { return departure_of(*each).has_value(); })) {
    fail("a member leaves although no loss was accepted");
  }
  if (has_healed || around_.judges.excuses("R-424", unless("nobody-accepts", !accept()))) {
    return;
  }
  await_successor();
  late_members_ = successor_ ? away_.size() : 0;
  away_ = {};
  const std::uint64_t writes = resource_.writes;
  if (around_.judges.checks("R-424", unless("full-tree", around_.knobs.tree_bytes_max != 0)) &&
      !pass(50, 30, [&] { return resource_.writes > writes + 10; })) {
    fail("no client gets the lock");
  }
  are_clients_active_ = false;
  if (around_.judges.checks("R-424") && !pass(100, 30, [this] { return has_converged(); })) {
    fail("the listed servers do not converge on the same state");
  }
}

// Acts as an operator who writes the committed membership into the configuration files. Machines that are not listed
// there stay off for the rest of the trial.
void LossTrial::list_members() {
  const Knobs& knobs = around_.knobs;
  const raft::Configuration& members = *around_.judges.open_configurations(servers_.front()->founding()).front();
  quorums_.groups = members.groups;
  Deployment files;
  files.groups = members.groups;
  bool are_files_original = knobs.spares == 0 && !knobs.has_groups;
  for (Server* server : servers_) {
    if (raft::is_voter(members, server->id())) {
      voters_.push_back(server);
      quorums_.voters.push_back(server->id());
      files.listed.insert(server->id());
    }
    if (server->deployment() && server->deployment()->moved.contains(server->id())) {
      files.moved.insert(server->id());
    }
    are_files_original = are_files_original && !server->deployment();
  }
  if (are_files_original && files.listed == MachineSet::first(knobs.servers)) {
    listed_.assign(servers_.begin(), servers_.end());  // This includes the observers.
    return;
  }
  listed_ = voters_;
  for (Server* server : listed_) {
    server->deploy(files);
  }
}

void LossTrial::stage_loss() {
  for (std::size_t at = 1; at < voters_.size(); ++at) {
    std::swap(voters_[at], voters_[prng_.below(at + 1)]);
  }
  const std::size_t minority = quorums_.failures_tolerated(quorums_.voters);
  const std::size_t behind = prng_.below(minority + 1);
  const std::size_t absent = prng_.below(minority + 1);
  // In half of the runs the clients start only further below, so that the entry that grants the lock is among those
  // lost.
  are_clients_active_ = prng_.chance(1, 2);
  pass(20, 2, [this] { return is_served() && (!are_clients_active_ || resource_.grants > 0); });
  for (std::size_t at = 0; at < behind; ++at) {
    away_.insert(voters_[at]->id());
    voters_[at]->stop();
  }
  are_clients_active_ = true;
  pass(20, 2, [this, writes = resource_.writes] { return resource_.writes > writes + 10; });
  away_ = {};
  for (Server* server : listed_) {
    if (prng_.chance(1, 2)) {
      server->stop();
    }
    server->crash(true);
  }
  for (std::size_t at = behind; at < voters_.size(); ++at) {
    if (at < behind + absent) {
      away_.insert(voters_[at]->id());
    } else {
      damage(*voters_[at]);
    }
  }
}

// Destroys either the records of the server's newest log segment, or all its log records and snapshots.
void LossTrial::damage(Server& server) {
  Disk& disk = server.disk();
  const bool loses_all = prng_.chance(1, 3);
  for (const std::string& folder : {machine_paths.log + "/log", machine_paths.data + "/snapshots"}) {
    std::vector<std::string> names = disk.list(folder).value_or(std::vector<std::string>());
    std::erase_if(names,
                  [](const std::string& name) { return !name.ends_with(".log") && !name.ends_with(".snapshot"); });
    for (const std::string& name : names) {
      if (loses_all || (name == names.back() && name.ends_with(".log"))) {
        disk.cut_off(fmt::format("{}/{}", folder, name), name.ends_with(".log") ? formats::log_block_bytes : 1);
      }
    }
  }
  server.wear().was_damaged = server.wear().faults.is_damaged = true;
  around_.trace.event(server.id(), "rot", loses_all ? "all entries are gone" : "the newest entries are gone");
}

// Runs the operator's command to accept data loss, on one or several members that are waiting for a log repair. Returns
// false if no member is waiting, or if the command would be refused.
bool LossTrial::accept() {
  std::vector<Server*> waiting = listed_;
  std::erase_if(waiting,
                [](const Server* each) { return !is_waiting_member(each) || each->storage().loss().refusal(); });
  if (waiting.empty() || std::ranges::none_of(voters_, is_waiting_member)) {
    return false;
  }
  if (prng_.chance(3, 4)) {
    waiting = {waiting[prng_.below(waiting.size())]};
  }
  promised_ = waiting.front()->core().log().last();
  for (Server* server : waiting) {
    promised_ = std::min(promised_, server->core().log().last());
    server->accept_loss();
  }
  // The servers refuse to choose between the surviving data and an old backup, so the operator wipes the backup.
  for (Server* server : listed_) {
    if (holds_backup(*server) && !departure_of(*server)) {
      server->crash(false);
      server->wipe();
    }
  }
  // The new cluster needs a majority with usable or empty data directories. So wipe unusable ones, as the server's log
  // message advises the operator to do.
  const bool has_quorum = quorums_.is_quorum([this](NodeId id) { return !servers_[raw(id) - 1]->is_out(); });
  for (Server* server : listed_) {
    if (server->needs_operator() || (server->is_out() && !has_quorum)) {
      server->wipe();
    }
  }
  return true;
}

void LossTrial::await_successor() {
  const auto is_over = [this] { return is_served(); };
  crashes_left_ = prng_.below(8);
  const bool has_early_return = away_.size() > 0 && prng_.chance(1, 3);
  if (has_early_return) {
    // The hardest moment for a return is when only some of the others have left.
    const std::size_t leavers = 1 + prng_.below(voters_.size());
    pass(0, prng_.between(0, 12), [&] { return is_over() || early_leavers_.size() >= leavers; });
    away_ = {};
  }
  bool has_gone_on = pass(100, 60, is_over);
  crashes_left_ = 0;
  for (Server* server : listed_) {
    server->disk().fail_no_more();
  }
  // A member that returns with a longer log can block the new cluster. That is not a violation, and the operator has to
  // decide again.
  if (!has_gone_on && around_.judges.excuses("R-424", unless("early-return", has_early_return))) {
    empty_overtaken();
    has_gone_on = (accept() || rescue_longest_log()) && pass(100, 60, is_over);
  }
  if (around_.judges.checks("R-424") && !has_gone_on) {
    fail("the operator has accepted the loss, but no server serves clients");
  }
}

void LossTrial::empty_overtaken() {
  for (Server* server : listed_) {
    if (const auto departure = departure_of(*server); departure && departure->follows == NodeId{}) {
      server->crash(false);
      server->wipe();
    }
  }
}

// If the member that has returned has repaired all others that stayed, no loss is left to accept. If they are no quorum
// either, the doctor advises a rescue of the longest log. Returns false if they are a quorum.
bool LossTrial::rescue_longest_log() {
  std::vector<Server*> stayed = voters_;
  std::erase_if(stayed, [](const Server* each) { return !each->is_serving(); });
  if (stayed.empty() || quorums_.is_quorum([this](NodeId id) { return servers_[raw(id) - 1]->is_serving(); })) {
    return false;
  }
  Server& source = *std::ranges::max(stayed, {}, [](const Server* each) { return each->core().log().last(); });
  promised_ = source.core().log().last();
  for (Server* server : listed_) {
    if (server != &source) {
      server->stop();
      server->wipe();
    }
  }
  source.stop_for_rescue();
  return around_.judges.reaches("rescues after an overtaken acceptance", true);
}

bool LossTrial::pass(std::int64_t timeouts, std::int64_t seconds, const std::function<bool()>& is_done) {
  constexpr std::int64_t step_us = 100'000;
  const MonoTime end =
      after_us(around_.scheduler.now(), timeouts * around_.knobs.timing.election_us + seconds * 1'000'000);
  while (!around_.judges.violation() && around_.scheduler.now() < end && !is_done()) {
    for (Server* server : listed_) {
      supervise(*server);
    }
    for (LockClient& client : clients_) {
      if (are_clients_active_) {
        client.step(prng_);
      }
    }
    run_for_(step_us);
    note_departures();
    for (const Server* server : listed_) {
      check_successor(*server);
    }
  }
  return is_done();
}

// Restarts the server if it is down, and sometimes injects a fault. A running server is simply crashed. A starting
// server gets a crash or a full disk at one of its first 120 disk operations. That range covers the roughly 100
// operations that a server performs at startup when it leaves the old cluster.
void LossTrial::supervise(Server& server) {
  if (away_.contains(server.id()) || server.is_out()) {
    return;
  }
  const bool runs = server.is_up() || server.is_bootstrapping();
  const bool is_struck = crashes_left_ > 0 && prng_.chance(1, runs ? 100 : 2);
  crashes_left_ -= is_struck ? 1U : 0U;
  if (runs) {
    if (is_struck) {
      server.crash(prng_.chance(1, 2));
    }
    return;
  }
  if (const std::uint64_t operation = 1 + prng_.below(120); is_struck && prng_.chance(1, 4)) {
    server.disk().fail_at(operation, ErrorCode::no_space);
  } else if (is_struck) {
    server.disk().crash_at(operation, prng_.chance(1, 2));
  }
  server.start();
  server.disk().fail_no_more();
}

// Records which voters leave the old cluster before any server has recorded the new cluster. check_successor() verifies
// that the new cluster has all entries of these voters. A voter that leaves later has no such guarantee, and may lose
// entries by joining.
void LossTrial::note_departures() {
  is_successor_chosen_ = is_successor_chosen_ || std::ranges::any_of(listed_, has_recorded_successor);
  if (!is_successor_chosen_) {
    early_leavers_.clear();
    std::ranges::copy_if(voters_, std::back_inserter(early_leavers_),
                         [](const Server* voter) { return departure_of(*voter).has_value(); });
  }
}

void LossTrial::check_successor(const Server& server) {
  if (!server.is_serving() || server.cluster().id == simulated_cluster || server.cluster().id == successor_) {
    return;
  }
  if (around_.judges.checks("R-424") && (std::exchange(successor_, server.cluster().id) || !server.is_of_successor())) {
    fail("a second cluster starts");
  }
  const auto has_left = [this](NodeId id) { return !is_in_first_cluster(*servers_[raw(id) - 1]); };
  if (around_.judges.checks("R-424") && !quorums_.is_quorum(has_left)) {
    fail("the successor starts before a quorum has left");
  }
  const Server& founder = *servers_[raw(server.cluster().founders.front().seat.id) - 1];
  const std::optional<host::Departure> kept = departure_of(founder);
  if (around_.judges.checks("R-424") && (!kept || kept->last < promised_ || !founder.is_serving() ||
                                         founder.core().log().last().index < kept->last.index)) {
    fail("the successor lacks entries that the operator was promised");
  }
  for (const Server* voter : early_leavers_) {
    if (const auto left = departure_of(*voter); kept && left && left->last > kept->last) {
      fail(fmt::format("server {} has given up entries that the successor lacks", raw(voter->id())));
    }
  }
}

bool LossTrial::is_served() const {
  return std::ranges::any_of(listed_, [](const Server* each) { return each->is_serving() && each->takes_clients(); });
}

bool LossTrial::has_converged() const {
  const Server& first = *listed_.front();
  return std::ranges::all_of(listed_, [&](const Server* each) {
    return each->is_serving() && each->takes_clients() && each->cluster().id == first.cluster().id &&
           each->node().applied() == first.node().applied() &&
           each->node().application().digest() == first.node().application().digest();
  });
}

void LossTrial::fail(const std::string& what) const {
  std::string words = what;
  for (const Server* server : listed_) {
    words += server->is_serving()
                 ? fmt::format("\n  {}{} {}", raft::describe(server->core()),
                               server->is_of_successor() ? " in the successor" : "", server->storage().repairs().wait)
                 : fmt::format("\n  server {} {}", raw(server->id()),
                               server->is_bootstrapping() ? "has no cluster" : "is down");
  }
  around_.judges.violate("R-424", words);
}

void LossTrial::add_to(Report& report) const {
  report.goals["clusters that went on after an accepted loss"] += successor_ ? 1U : 0U;
  report.goals["lock holders that an accepted loss has expired"] += successor_ ? resource_.expired_holders : 0;
  report.goals["members that returned after an accepted loss"] += late_members_;
}

}  // namespace quorate::sim
