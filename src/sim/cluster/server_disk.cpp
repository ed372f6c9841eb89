// A server's start, and the threads on which its disk classes work. The decisions are those of the host's production
// code. This file lets each task take its time, and any of them may be the last thing that the process does.

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <functional>
#include <utility>

#include "base/ensure.hpp"
#include "formats/entry/configuration.hpp"
#include "host/startup/cluster_record.hpp"
#include "raft/describe.hpp"
#include "sim/cluster/machine_start.hpp"
#include "sim/cluster/place.hpp"
#include "sim/cluster/server_process.hpp"
#include "sim/damage/copies.hpp"

namespace quorate::sim {

namespace {

using host::DiskThread;

constexpr std::int64_t house_keeping_us = 2'000;
constexpr std::int64_t snapshot_step_us = 3'000;
constexpr std::int64_t read_us = 300;
// A leader whose reads hang for longer catches up nobody; F-308 is about writes.
constexpr std::int64_t read_lag_us_max = 4'000'000;
constexpr std::size_t snapshots_kept = 2;

// Nothing of it, all of it, or as far as one of its first operations; `tears`: up to its sync.
void run_cut_short(host::Task& task, bool tears, Prng& prng, Disk& disk, Counters& counters) {
  const std::uint64_t fate = tears ? 1 : prng.below(3);
  if (fate == 1) {
    const std::uint64_t operation =
        tears ? 2 : 1 + prng.below(prng.chance(1, 2) ? 2 : 6);  // Most are a write and that.
    disk.crash_at(operation, prng.chance(1, 2));
    ++counters.torn_flushes;
  }
  if (fate > 0) {
    task();
  }
}

// What a start has set aside last; empty if nothing.
std::string set_aside_on(const Disk& disk) {
  const std::string path = storage::set_aside_paths(machine_paths).data + "/identity";
  return disk.holds(path) ? disk.contents(path) : std::string();
}

}  // namespace

// ---- The start.

raft::Config Server::config() {
  const Knobs& knobs = around_.knobs;
  const auto has = [&](bool it) { return (!knobs.mixes_switches || prng_.chance(1, 2)) && it; };
  return raft::Config{.self = id_,
                      .incarnation = raft::Incarnation{.high = incarnation_, .low = raw(id_)},
                      .limits = around_.knobs.limits,
                      .timing = around_.knobs.timing,
                      .has_pre_vote = has(knobs.has_pre_vote),
                      .has_check_quorum = has(knobs.has_check_quorum),
                      .has_stickiness = has(knobs.has_stickiness),
                      .has_leases = around_.knobs.has_leases,
                      .lease = around_.knobs.lease,
                      .priority = priority_,
                      .codec = formats::configuration_codec()};
}

// Until a supervisor edits them all files are the same: spare machines are listed nowhere, and somebody has to ask for
// them.
std::vector<formats::ServerLine> Server::server_lines(const std::optional<Deployment>& deployment) const {
  const Knobs& knobs = around_.knobs;
  std::vector<formats::ServerLine> lines;
  for (std::uint32_t id = 1; id <= machines_->size(); ++id) {
    if (deployment ? !deployment->listed.contains(NodeId{id}) : knobs.spares > 0 && id > knobs.servers) {
      continue;
    }
    const auto role = deployment || id <= knobs.servers ? raft::MemberRole::voter : raft::MemberRole::learner;
    const auto line =
        node::parse_line(NodeId{id}, place_of(NodeId{id}, role, deployment && deployment->moved.contains(NodeId{id})));
    ensure(line.has_value(), "a machine's place is a server line");
    lines.push_back(*line);
  }
  return lines;
}

void Server::restore_backup() {
  tell("copy", "of a backup");
  // The backup of an imported cluster's first server becomes the cluster. Any other one finds it running.
  const storage::Identity identity{.cluster_high = is_founder_ ? simulated_cluster.high : incarnation_,
                                   .cluster_low = simulated_cluster.low,
                                   .node = id_,
                                   .incarnation_high = incarnation_,
                                   .incarnation_low = raw(id_)};
  if (!sim::restore_backup(format(), disk_, identity)) {
    disk_.replace();
  }
}

void Server::start() {
  ensure(process_ == nullptr && !is_out_, "only what is down is started");
  const Scenario scenario = around_.knobs.scenario;
  if (lives_ == 0 && is_founder_ &&
      (scenario == Scenario::imported || (scenario == Scenario::restored && (raw(id_) == 2 || prng_.chance(1, 2))))) {
    restore_backup();
  }
  ++lives_;
  ++counters_.starts;
  if (around_.knobs.forgets_everything) {
    disk_.replace();
  }
  if (wear_.faults.has_lost_bytes) {
    Disk true_bytes = disk_;
    true_bytes.set_passing(std::nullopt);
    wear_.reach = std::max(wear_.reach, find_reach(format(), true_bytes, machine_paths));
  }
  tempt_fate();
  const std::string aside = set_aside_on(disk_);
  host::Started<host::OpenedData> data = open_data();
  if (set_aside_on(disk_) != aside && !may_begin_anew()) {
    around_.judges.violate("R-117", fmt::format("server {} sets its data aside, and knows of no leader", raw(id_)));
  }
  if (disk_.has_crashed()) {  // In the midst of its recovery (F-206).
    ++counters_.cut_short_recoveries;
    data = host::start_failure({}, {});
    (void)has_met_fate();
  } else if (data) {
    begin_process(std::move(*data));
  } else if (data.error().kind == host::StartFailure::Kind::stopped) {
    begin_bootstrap();
  } else {
    refuse_start(data.error());
  }
}

host::Started<host::OpenedData> Server::open_data() {
  const Knobs& knobs = around_.knobs;
  host::StartOptions options{
      .format = &format(),
      .paths = machine_paths,
      .wal = {.segment_bytes = knobs.segment_bytes, .recycled_segments_max = knobs.recycled_segments},
      .node = id_,
      .reconfig_enabled = knobs.scenario != Scenario::files,
      .begins_anew = is_recalled(),
      .verify_command = "quorate verify"};
  // A server needs its own line to start. If it is to leave, it drops that line in its first round.
  std::optional<Deployment> installed = deployment_;
  if (installed) {
    installed->listed.insert(id_);
  }
  options.cluster.servers = server_lines(installed);
  options.cluster.election_ms = knobs.timing.election_us / 1000;
  options.logger = logger();
  boot(options, counters_);

  MachineStart start;
  start.wall = wall_time();
  start.fresh = {.node = id_,
                 .incarnation_high = incarnation_ + (may_begin_anew() || startup_.has_left ? 100 : 0),
                 .incarnation_low = raw(id_)};
  if (!is_after_loss() && (!knobs.runs_bootstrap() || startup_.is_joining)) {
    start.cluster = cluster_of(founding_);
  }
  start.sink = [this] { return sink(); };
  start.rescue_state = std::bind_front(&Server::rescue, this);
  start.reaches_member = std::ranges::any_of(*machines_, [this](const auto& other) {
    return reaches(*other) && (!is_after_loss() || other->cluster().id == cluster().id);
  });
  start.has_found_leader = may_begin_anew();
  host::Started<host::OpenedData> data = host::open_data(options, disk_, start);
  for (const storage::Damage& damage : start.damage) {
    tell("damage", storage::describe(damage));
    counters_.torn_tails += damage.kind == storage::Damage::Kind::torn_tail ? 1U : 0U;
  }
  if (start.asks_for_leader && !disk_.has_crashed()) {
    // The servers that it asks are all those that run: an operator would bring its file up to date.
    options.cluster.servers =
        server_lines(Deployment{.listed = MachineSet::first(static_cast<unsigned>(machines_->size())), .moved = {}});
    startup_.survey.emplace(options.cluster, *start.asks_for_leader);
    around_.scheduler.after(0, [this, life = lives_] { ask_for_leader(life); });
  }
  return data;
}

void Server::refuse_start(const host::StartFailure& failure) {
  using enum host::StartFailure::Kind;
  if (failure.kind != damaged && failure.kind != diverged) {
    tell("exits", failure.message);
    crash(false);
    return;
  }
  is_out_ = true;
  ++counters_.refused_starts;
  tell("refuses", failure.message);
  if (failure.kind == damaged && !wear_.faults.is_damaged) {
    around_.judges.violate("I-107", "after a crash alone " + failure.message);
  } else if (failure.kind == damaged && (may_begin_anew() || !startup_.survey) && machines_->size() > 1) {
    around_.judges.violate("R-117", fmt::format("server {} does not resync: {}", raw(id_), failure.message));
  }
}

host::PeerOptions Server::peer_options() const {
  // Whoever founds the cluster draws the id that the judges know.
  host::PeerOptions options{.node = id_, .random = [draws = 0U, seed = lives_ * 100 + raw(id_)]() mutable {
                              return std::array{simulated_cluster.high, simulated_cluster.low,
                                                seed}[std::min(draws++, 2U)];
                            }};
  options.cluster.servers = server_lines(deployment_);
  return options;
}

void Server::begin_bootstrap() {
  const host::PeerOptions options = peer_options();
  auto lane = BootstrapLane::open(format(), disk_, options, host::clock_for_starts(options.cluster, wall_time()),
                                  std::bind_front(&Server::send_founding, this));
  if (!lane) {
    return fail_stop(lane.error());
  }
  if (const std::uint64_t stored = (*lane)->identity().incarnation_high; is_after_loss() && stored != incarnation_) {
    tell("wipe", "it has set its data aside");
    disk_.mend_sectors();
    become(stored);
  }
  startup_.lane = std::move(*lane);
  tick_bootstrap(lives_);
}

void Server::send_founding(const paxos::FoundingEnvelope& envelope) {
  const Weather& weather = around_.network.weather();
  if (around_.network.is_cut(id_, envelope.to) || prng_.chance(weather.loss_per_mille, 1000)) {
    return;
  }
  around_.scheduler.after(
      prng_.between(1, weather.delay_max_us), [this, sent = std::make_shared<paxos::FoundingEnvelope>(envelope)] {
        if (Server& to = *(*machines_)[raw(sent->to) - 1]; to.startup_.lane != nullptr && !to.is_paused()) {
          if (to.is_up()) {
            to.process_->storage->loss().hear(id_, sent->message, to.now());
          }
          to.startup_.lane->desk().receive(id_, sent->message);
          to.turn_bootstrap();
        }
      });
}

void Server::turn_bootstrap() {
  BootstrapLane& lane = *startup_.lane;
  if (is_up()) {
    lane.desk().follow(node().state().configuration());
    lane.desk().set_led(elapsed_us(node().contact().last_contact(), now()) < around_.knobs.timing.election_us);
  }
  if (const Result<void> turned = lane.turn(now()); !turned) {
    return fail_stop(turned.error());
  }
  if (!is_up() && (is_after_loss() ? lane.desk().cluster() != nullptr : lane.has_found_cluster())) {
    startup_.is_joining = lane.is_joining();
    counters_.bootstraps += lane.is_joining() ? 0U : 1U;
    startup_.lane.reset();
    start();
  }
}

void Server::tick_bootstrap(std::uint64_t life) {
  constexpr std::int64_t bootstrap_tick_us = 50'000;
  if (lives_ == life && startup_.lane != nullptr) {
    around_.scheduler.after(bootstrap_tick_us, [this, life] { tick_bootstrap(life); });
    if (!is_paused()) {
      turn_bootstrap();
    }
  }
}

// all servers have the same cluster.
void Server::judge_cluster(const host::OpenedData& data) {
  const auto seats = [](const paxos::Cluster& cluster) { return paxos::seats_of(cluster); };
  const bool is_first = std::ranges::none_of(*machines_, [](const auto& each) { return each->has_joined(); });
  if (around_.knobs.scenario == Scenario::restored && is_first && founding_.members.size() > 1) {
    std::erase_if(founding_.members, [this](const raft::Member& member) { return member.id != id_; });
  }
  if (data.directory->identity().cluster_high != simulated_cluster.high ||
      (seats(data.cluster) != seats(cluster_of(founding_)) && !wear_.was_damaged)) {
    around_.judges.violate("R-421", fmt::format("server {} starts a second cluster", raw(id_)));
  }
}

bool Server::reaches(const Server& other) const {
  return other.is_serving() && !other.is_paused() && !around_.network.is_cut(id_, other.id_) &&
         !around_.network.is_cut(other.id_, id_);
}

// The others answer as host::PeerService does. When the survey has succeeded, somebody starts this machine again.
void Server::ask_for_leader(std::uint64_t life) {
  if (lives_ != life || !is_out_ || !startup_.survey) {
    return;
  }
  const std::int64_t election_us = around_.knobs.timing.election_us;
  for (const paxos::FoundingEnvelope& question : startup_.survey->ask(now())) {
    if (const Server& other = *(*machines_)[raw(question.to) - 1]; reaches(other)) {
      paxos::Answer answer;
      answer.cluster = other.cluster();
      answer.is_led = elapsed_us(other.process_->node->contact().last_contact(), other.now()) < election_us;
      startup_.survey->hear(question.to, {.sender = {}, .content = std::move(answer)}, now());
    }
  }
  is_out_ = !startup_.survey->is_led();
  around_.scheduler.after(election_us / 8, [this, life] { ask_for_leader(life); });
}

void Server::begin_process(host::OpenedData data) {
  const Knobs& knobs = around_.knobs;
  const storage::Identity identity = data.directory->identity();
  judge_cluster(data);
  if (identity.incarnation_high != incarnation_) {
    tell("wipe", "it has set its data aside");
    ++counters_.resyncs;
    disk_.mend_sectors();  // They are in files that nobody reads any more.
    become(identity.incarnation_high);
  }
  startup_.survey.reset();
  startup_.has_joined = true;
  startup_.cluster = data.cluster;
  Restart restart{.config = {.raft = config(),
                             .stream = {.server = id_, .incarnation = incarnation_, .start = identity.starts},
                             .snapshot_entries = knobs.snapshot_entries},
                  .stored = std::move(data.stored),
                  .prng = Prng(prng_.next_u64())};
  raft::Recovered& log = restart.stored.log;
  if (log.configuration_entry == raft::LogId{} && !is_of_successor()) {
    log.configuration = founding_;  // It may have learners, which a bootstrap cannot name.
    log.hard_state.term = std::max(log.hard_state.term, is_founder_ ? knobs.first_term : Term{});
  }
  process_ = std::make_unique<Process>();
  process_->version = version_;
  process_->snapshots.files_at_start = disk_.count("data/snapshots/");
  newest_version_ = std::max(newest_version_, version_);
  around_.network.begin_anew(id_);
  (void)around_.judges.recovered(id_, log, wear_.faults.is_damaged);
  counters_.cuts += log.loss ? 1U : 0U;
  wear_.reach = log.loss ? wear_.reach : raft::LogId{};
  wear_.was_stopped_cleanly = wear_.has_wrong_digest = wear_.is_lost = false;
  wear_.marked.fill(Index{raw(log.snapshot.index) + log.entries.size()});
  const bool may_lack_last = log.may_lack_last;
  process_->repair.was_in_doubt = may_lack_last || log.loss || data.directory->is_in_doubt();
  tell("start", fmt::format("life {} at {} with {} entries", lives_, raft::describe(log.snapshot), log.entries.size()));
  process_->node =
      &begin(std::move(restart), is_of_successor() ? host::founders_configuration(cluster()) : founding_, counters_);
  // Until the faults end, some followers lose the entries that they need, as they do at a server that would have to
  // keep too many.
  const host::StorageOptions options{.snapshots_kept = snapshots_kept,
                                     .snapshot_items_a_turn = knobs.snapshot_items,
                                     .snapshot_part_bytes = knobs.snapshot_part_bytes,
                                     .segments_for_followers_max = is_spared_ || lives_ % 2 == 0 ? SIZE_MAX : 4,
                                     .logger = logger()};
  host::DiskEnvironment& environment = *this;
  process_->storage.emplace(options, std::move(data.directory), std::move(data.wal), data.findings, *process_->node,
                            environment);
  conduct_.begins(core(), may_lack_last);
  for (const auto& other : *machines_) {
    if (other.get() != this && core().repair().is_active()) {
      process_->node->connected(other->id());
    }
  }
  if (knobs.runs_bootstrap() || is_after_loss()) {
    process_->storage->loss().set_listed(server_lines(deployment_));
    const paxos::FoundingState state{.enrolled = {}, .decree = {}, .cluster = data.cluster};
    startup_.lane = std::make_unique<BootstrapLane>(peer_options(), process_->storage->directory(), state,
                                                    std::bind_front(&Server::send_founding, this));
    tick_bootstrap(lives_);
  }
  process_->role = core().role();
  tick_storage();
  tick();
}

// A trace shows what an operator would be warned of.
host::Logger Server::logger() {
  return {[this](host::LogLevel level, std::string_view line) {
    if (level >= host::LogLevel::warning) {
      tell("report", line);
    }
  }};
}

// ---- The disk's threads.

void Server::Process::cut_short(bool tears, Prng& prng, Disk& disk, Counters& counters) {
  for (const DiskThread thread : {DiskThread::segments, DiskThread::snapshots, DiskThread::catch_up, DiskThread::scrub,
                                  DiskThread::mark, DiskThread::flush}) {
    if (!tasks_of(thread).empty()) {
      run_cut_short(tasks_of(thread).front(), tears && thread == DiskThread::flush, prng, disk, counters);
    }
  }
  disk.crash_at(1, false);  // A destructor of a process that is killed does not run.
}

void Server::run_on(DiskThread thread, host::Task task) {
  process_->tasks_of(thread).push_back(std::move(task));
  if (process_->tasks_of(thread).size() == 1) {
    schedule_task(thread);
  }
}

void Server::run_on_loop(host::Task task) {
  process_->for_loop.push_back(std::move(task));
}

void Server::schedule_task(DiskThread thread) {
  constexpr std::int64_t for_ever_us = 1'000'000'000'000;
  std::int64_t lag_us = thread == DiskThread::segments ? house_keeping_us : snapshot_step_us;
  if (thread == DiskThread::flush || (thread == DiskThread::catch_up && core().is_receiving_snapshot())) {
    lag_us = prng_.between(around_.knobs.flush_min_us, around_.knobs.flush_max_us) + flush_lag_us_ +
             (is_hung_ ? for_ever_us : 0);
    process_->writes_end = std::max(process_->writes_end, after_us(around_.scheduler.now(), lag_us));
  } else if (thread == DiskThread::mark) {
    lag_us = around_.knobs.flush_max_us + flush_lag_us_ + (is_hung_ ? for_ever_us : 0);
  } else if (thread == DiskThread::catch_up) {
    lag_us = read_us + std::min(flush_lag_us_, read_lag_us_max);  // Slow disks are slow for all.
  }
  later(lag_us, [this, thread] { run_task(thread); });
}

// A task takes effect at the end of its time, and the loop hears of it at once.
void Server::run_task(DiskThread thread) {
  Process& process = *process_;
  host::StorageService& storage = *process.storage;
  if (thread == DiskThread::snapshots ||
      ((thread == DiskThread::flush || thread == DiskThread::catch_up) && core().is_receiving_snapshot())) {
    tempt_fate();
  }
  const std::uint64_t syncs = disk_.syncs();
  const bool was_installing = core().is_receiving_snapshot();
  const std::uint64_t segment = storage.directory().newest_segment();
  process.tasks_of(thread).front()();
  process.tasks_of(thread).pop_front();
  if (has_met_fate()) {
    return;
  }
  if (!process.tasks_of(thread).empty()) {
    schedule_task(thread);
  }
  const auto [segments, snapshots] = std::pair(storage.log().wal().segments(), storage.snapshotter().stats().taken);
  for (; !process.for_loop.empty(); process.for_loop.pop_front()) {
    process.for_loop.front()();
  }
  if (const std::optional<Error> failure = storage.failure()) {
    fail_stop(*failure);
    return;
  }
  if (thread == DiskThread::flush && storage.directory().newest_segment() == segment &&
      !storage.log().wal().low_on_space() && !was_installing) {
    judge_syncs(disk_.syncs() - syncs);
  }
  counters_.flushes += thread == DiskThread::flush ? 1U : 0U;
  counters_.full_disks += storage.log().is_disk_full() ? 1U : 0U;
  if (storage.log().wal().segments() > segments) {
    process.closed_through = core().durable_index();
  }
  if (storage.snapshotter().stats().taken > snapshots) {
    ++counters_.snapshots_taken;
    tell("snapshot", "at " + std::to_string(raw(storage.snapshotter().newest())));
  }
  if (thread != DiskThread::flush) {
    judge_files();
  }
  if (const std::optional<raft::PersistToken> durable = storage.report_durable()) {
    process.written = around_.scheduler.now();  // R-113 limits each flush, also one that carries no entries.
    around_.judges.persisted(id_, *durable);
    around_.trace.durable(id_, core().durable_index());
  }
  storage.end_turn(/*is_idle=*/false);
  stir();
  turn();
}

void Server::tick_storage() {
  later(clock_.world_us(1'000'000), &Server::tick_storage);
  if (process_->tasks_of(DiskThread::mark).empty()) {
    std::ranges::rotate(wear_.marked, wear_.marked.begin() + 1);
    wear_.marked.back() = core().durable_index();
  }
  process_->storage->tick(now());
  for (const paxos::FoundingEnvelope& note : process_->storage->loss().take_outgoing()) {
    send_founding(note);
  }
  if (process_->storage->loss().must_restart()) {
    if (!is_after_loss()) {
      around_.judges.violate("R-424", fmt::format("server {} leaves, and no loss was accepted", raw(id_)));
    }
    startup_.has_left = true;
    stop();
  }
}

void Server::take_snapshot() {
  process_->snapshots.is_ordered = process_->node->applied() > process_->storage->snapshotter().newest();
  stir();
  turn();
}

void Server::step_snapshot() {
  Process& process = *process_;
  const bool is_wanted = std::exchange(process.snapshots.is_ordered, false) || process.output.start_snapshot;
  if (process.storage->step_snapshot(is_wanted, now()) && !std::exchange(process.snapshots.is_walk_due, true)) {
    later(snapshot_step_us, [this] {
      process_->snapshots.is_walk_due = false;
      stir();
      turn();
    });
  }
}

void Server::on_snapshot_begun(raft::LogId point) {
  before_snapshot();
  around_.judges.snapshot_saved(point, true_digest());
}

void Server::on_snapshot_installed(raft::LogId point) {
  ++counters_.snapshots_installed;
  tell("install", "snapshot at " + std::to_string(raw(point.index)));
  process_->staging.reset();
  process_->closed_through = Index{};
  after_installation();
  around_.judges.snapshot_installed(id_, point, true_digest());
}

// each part goes behind the one before, and what is installed is whole.
void Server::on_snapshot_refused(const Error& why) {
  if (why.code == ErrorCode::invalid) {
    around_.judges.violate("R-605", fmt::format("server {} {}", raw(id_), why.message));
  }
}

std::string Server::work() const {
  Process& process = *process_;
  if (!process.tasks_of(DiskThread::flush).empty()) {
    return "writes its log";
  }
  if (!process.tasks_of(DiskThread::segments).empty()) {
    return "makes segments";
  }
  if (process.storage->snapshotter().is_running() || !process.tasks_of(DiskThread::snapshots).empty()) {
    return "writes a snapshot";
  }
  return process.tasks_of(DiskThread::catch_up).empty() ? "" : "reads or writes for its peers";
}

// I-406: of what the disk holds beside the log. A snapshot may be on its way to the disk, and another one from a peer;
// one may be damaged, and a crash may have come before an old one went. A flush may have had a segment at hand that it
// did not need.
void Server::judge_files() const {
  const std::size_t spares = std::max<std::size_t>(around_.knobs.recycled_segments, 1) + 1;
  around_.judges.judge_limit(id_, "snapshots", disk_.count("data/snapshots/"),
                             std::max(snapshots_kept + 4, process_->snapshots.files_at_start + 2));
  around_.judges.judge_limit(id_, "spare segments", disk_.count("datalog/log/spare"), spares);
}

void Server::tempt_fate() {
  if (!is_spared_ && around_.knobs.fatal_per_mille > 0 && prng_.chance(around_.knobs.fatal_per_mille, 1000)) {
    const std::uint64_t boundary = 1 + prng_.below(20);
    if (prng_.chance(1, 4)) {
      disk_.fail_at(boundary, ErrorCode::io);
    } else {
      disk_.crash_at(boundary, prng_.chance(1, 2));
    }
  }
}

bool Server::has_met_fate() {
  if (!disk_.has_crashed()) {
    return false;
  }
  ++counters_.cut_short;
  crash(true);
  return true;
}

}  // namespace quorate::sim
