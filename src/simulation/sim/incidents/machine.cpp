#include "simulation/sim/incidents/machine.hpp"

#include "replicated_log/host/startup/cluster_record.hpp"
#include "replicated_log/host/startup/directory_report.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "zookeeper/recovery/accept_loss.hpp"
#include "zookeeper/recovery/point_in_time.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::sim::incidents {

Machine::Machine(const Surroundings& around, NodeId id, const host::ClusterOptions& cluster,
                 const storage::Paths& paths, Prng& prng)
    : around_(around), prng_(prng) {
  options_ = {
      .format = &wire::content_format,
      .paths = paths,
      .wal = {.segment_bytes = 32 * formats::log_block_bytes},
      .node = id,
      .cluster = cluster,
      .logger = {[this](host::LogLevel, std::string_view line) { around_.trace.event(options_.node, "report", line); }},
      .read_journal = recovery::read_journal_reach};
}

void Machine::start(bool is_told_to_found) {
  if (!is_running() && !is_gone) {
    around_.trace.event(id(), "report", "the server is started");
    around_.network.set_power(place.value_or(id()), true);
    options_.cluster.is_told_to_found = is_told_to_found;
    restart(host::RestartReason::start_again);
  }
}

void Machine::run_standalone(const std::function<void()>& work) {
  const host::StartOptions configured = options_;
  options_.cluster = {};
  options_.node = NodeId{1};
  options_.paths.log = prng_.chance(1, 2) ? options_.paths.data : options_.paths.log;
  start();
  work();
  if (prng_.chance(1, 2)) {
    stop();
  }
  lose_power();
  options_ = configured;
}

void Machine::stop() {
  if (member_) {
    (void)member_->shut_down();
  }
  end_process();
}

void Machine::lose_power() {
  end_process();
  disk.lose_power(prng_.next_u64());
}

void Machine::end_process() {
  waiting_.reset();
  member_.reset();
  disk.restart();
  ++lives_;
}

void Machine::restart(host::RestartReason restart_reason) {
  end_process();
  if (restart_reason != host::RestartReason::none) {
    options_.begins_anew = restart_reason == host::RestartReason::begin_anew;
    options_.cluster.report_exchange = std::make_shared<host::ReportExchange>(id(), options_.cluster.election_ms);
    peers_ = {.node = id(),
              .cluster = options_.cluster,
              .random = [this] { return prng_.next_u64(); },
              .logger = options_.logger};
    MachineStart start;
    start.has_found_member.reset();
    open(std::move(start));
  }
}

void Machine::open(MachineStart start) {
  tree::Tree tree(0);
  start.wall = clock_.wall(around_.scheduler.now());
  const std::uint64_t cluster = options_.cluster.is_alone() ? prng_.next_u64() : 0;
  start.fresh = {.cluster_high = cluster,
                 .cluster_low = cluster,
                 .node = id(),
                 .incarnation_high = prng_.next_u64(),
                 .incarnation_low = 1};
  start.sink = [&tree] { return wire::sink_of(tree); };
  start.rescue_state = [&](node::StoredLog&& stored, const node::NewCluster& next,
                           const node::WriteFirstSnapshot& write) {
    return recovery::rescue_after_loss(disk, paths().data, restored_from(std::move(stored), std::move(tree)),
                                       Prng(next.id.high), next, write);
  };
  host::Started<host::OpenedData> data = host::open_data(options_, disk, start);
  options_.begins_anew = false;
  if (data) {
    member_ = std::make_unique<MemberProcess>(around_, clock_, peers_, std::move(*data), std::move(tree),
                                              [this] { restart(member_->shut_down()); });
  } else if (start.asks_for_leader || start.asks_about_copy || data.error().kind == host::StartFailure::Kind::stopped) {
    wait_for_peers(start);
  } else {
    around_.trace.event(id(), "exits", data.error().message);
    end_process();
  }
}

template <class Stage>
void Machine::run_stage(std::unique_ptr<Stage> stage, bool (*note)(const Stage&, MachineStart&)) {
  waiting_->process.emplace(around_, StageProcess::Machine{place.value_or(id()), false, clock_, never_paused_}, peers_,
                            *stage, [this, note, &running = *stage](const Result<void>& turned) {
                              if (turned && !running.is_over(clock_.monotonic(around_.scheduler.now()))) {
                                return;
                              }
                              MachineStart next;
                              next.has_found_member.reset();
                              const bool goes_on = turned && note(running, next);
                              waiting_.reset();
                              if (goes_on) {
                                open(std::move(next));
                              }
                            });
  waiting_->stage = std::move(stage);
}

void Machine::wait_for_peers(const MachineStart& start) {
  const MonoTime now = clock_.monotonic(around_.scheduler.now());
  waiting_ = std::make_unique<Waiting>();
  if (start.asks_about_copy) {
    return run_stage(
        std::make_unique<host::CopyWait>(peers_, *start.asks_about_copy),
        +[](const host::CopyWait& wait, MachineStart& next) {
          next.copy_fate = wait.fate();
          return true;
        });
  }
  if (start.asks_for_leader) {
    return run_stage(
        std::make_unique<host::LeaderWait>(peers_.cluster, *start.asks_for_leader, now),
        +[](const host::LeaderWait& wait, MachineStart& next) {
          next.has_found_leader = wait.has_found_leader();
          return next.has_found_leader;
        });
  }
  Result<storage::DataDirectory> opened = storage::DataDirectory::inspect(wire::content_format, disk, paths());
  const Result<void> begun = opened ? opened->begin_start(0, host::clock_for_starts(peers_.cluster, start.wall))
                                    : std::unexpected(opened.error());
  const Result<paxos::FoundingState> state =
      begun ? host::founding_state(peers_.cluster, *opened) : std::unexpected(begun.error());
  if (!state) {
    return waiting_.reset();
  }
  storage::DataDirectory& directory = waiting_->directory.emplace(std::move(*opened));
  if (start.checks_for) {
    return run_stage(
        std::make_unique<host::SecondClusterCheck>(peers_, directory, *start.checks_for, now),
        +[](const host::SecondClusterCheck& check, MachineStart& next) {
          next.has_found_member = check.has_found_member();
          return true;
        });
  }
  run_stage(
      std::make_unique<host::ClusterSearch>(peers_, directory, *state),
      +[](const host::ClusterSearch&, MachineStart&) { return true; });
}

host::ServerReports Machine::reports() {
  if (is_running()) {
    return options_.cluster.report_exchange->reports();
  }
  disk.restart();
  host::ServerReports reports = host::listed_reports(options_.cluster.servers, id());
  host::fill_report(reports[raw(id()) - 1], host::read_report(options_, disk));
  return reports;
}

}  // namespace quorate::sim::incidents
