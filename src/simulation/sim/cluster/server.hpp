#pragma once

// One machine of the simulated cluster. Its disk and its clock survive restarts of its process. The process is the
// production host::Member, with the production startup code, disk classes and peer layer. This class is the member's
// environment, and a subclass supplies its application.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/storage_service.hpp"
#include "replicated_log/host/member/member.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "replicated_log/node/node.hpp"
#include "replicated_log/raft/core.hpp"
#include "simulation/sim/checkers/conduct.hpp"
#include "simulation/sim/cluster/deployment.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/cluster/transport.hpp"
#include "simulation/sim/cluster/waiting_start.hpp"
#include "simulation/sim/damage/wear.hpp"
#include "simulation/sim/kernel/clock.hpp"
#include "simulation/sim/kernel/disk.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

struct MachineStart;

// The data that a server recovers from its disk at startup. The application's state is loaded separately, through
// Server::sink().
struct Restart {
  node::NodeConfig config;
  node::StoredLog stored;
  Prng prng = Prng(0);
};

class Server : private host::DiskEnvironment,
               private host::MemberEnvironment,
               private host::MemberApplication,
               private host::MemberObserver {
 public:
  // `founding` is the cluster's initial configuration, which need not include this machine. A cluster that is restored
  // from backups begins with a single member. In that scenario, the first server to start removes all others from
  // `founding`.
  Server(NodeId id, const Surroundings& around, raft::Configuration& founding, bool is_founder, std::uint64_t seed);

  ~Server() override;

  // ---- Starting and stopping.
  // Passes the list of all machines, including this one, in the order of their ids. Call it before the first start.
  void meet(const std::vector<std::unique_ptr<Server>>& machines) { machines_ = &machines; }
  void start();
  // Kills the process, which may interrupt I/O in progress. With `power`, unsynced data may be lost too.
  void crash(bool power);
  // Makes the process flush its log and exit at once, without handing over its leadership. A process that is paused or
  // has a stalled disk is killed instead.
  void stop();
  // Asks the process to shut down gracefully, as SIGTERM does. The server must be up.
  void request_stop();
  void pause(std::int64_t microseconds);
  // Replaces the disk with an empty one, which makes the server a new incarnation (F-311). The server must be down.
  void wipe();
  // Restores a backup onto the disk, which must be empty.
  void restore_backup();
  [[nodiscard]] bool is_up() const { return process_ != nullptr; }
  [[nodiscard]] bool is_serving() const { return is_up() && !is_out_; }
  // Returns whether the disk is so damaged that the server cannot start without help.
  [[nodiscard]] bool is_out() const { return is_out_; }
  // Returns whether the server refuses to start until the operator empties its directory.
  [[nodiscard]] bool needs_operator() const { return is_out_ && leader_wait_ == nullptr; }
  // Returns whether the server is running the bootstrap protocol. It does so to find its cluster, or to check that no
  // peer belongs to a different cluster.
  [[nodiscard]] bool is_bootstrapping() const { return bootstrap_ != nullptr; }
  // Returns whether a process has run with this disk as a member of the cluster.
  [[nodiscard]] bool has_joined() const { return has_joined_; }
  [[nodiscard]] bool is_paused() const { return paused_until_ > around_.scheduler.now(); }
  [[nodiscard]] std::int64_t pause_left_us() const;
  // Returns whether a stalled flush is still in progress (F-308), so that the server cannot acknowledge anything.
  [[nodiscard]] bool waits_for_disk() const;

  // ---- Inputs.
  // Runs one iteration of the member's event loop, to handle new input. A pause delays it. The server must be up.
  void turn() { run_turn(host::Member::Wakeup::other); }
  void count_refused_stranger() { ++counters_.refused_strangers; }
  // Requests a membership change, as an operator would. The members in `moved` get their alternative host name.
  Result<void> change_members(std::vector<raft::Member> target, const MachineSet& moved = {},
                              const std::optional<QuorumGroups>& groups = {});
  Result<void> transfer(NodeId target);
  void take_snapshot();
  void accept_loss();
  // Stops the server, and makes its next start run the code of `quorate rescue` on its data. Requires is_serving().
  void stop_for_rescue();
  // Makes the server collect what `quorate doctor` needs, which reports() returns a moment later. Both require
  // is_serving() and Knobs::is_routine.
  void ask_for_reports();
  [[nodiscard]] host::ServerReports reports() const { return report_exchange_->reports(); }

  // ---- Faults of disk and clock.
  [[nodiscard]] Disk& disk() { return disk_; }
  [[nodiscard]] const Disk& disk() const { return disk_; }
  [[nodiscard]] Clock& clock() { return clock_; }
  void set_flush_lag(std::int64_t microseconds) {
    flush_lag_us_ = microseconds;
    has_had_flush_lag_ = has_had_flush_lag_ || microseconds > 0;
  }
  // Leaves less free space than host::SpaceWatch wants, but more than a run needs. heal() ends that.
  void leave_little_space();
  // While this is set, new writes never complete (F-308).
  void set_hung(bool is_hung) { is_hung_ = is_hung; }
  [[nodiscard]] bool is_hung() const { return is_hung_; }
  // Sets the speed of the process, where 100 is normal. A slower process is also paused at random (F-205).
  void set_speed(std::int64_t percent) { speed_percent_ = percent; }
  // While this is set, the server has no file descriptor for a new client (F-208).
  void set_crowded(bool is_crowded) { is_crowded_ = is_crowded; }
  // F-207: sets whether the server's next processes allow every feature level, or only Knobs::held_level. Only
  // Scenario::upgrade has servers that are not upgraded.
  void set_upgraded(bool is_upgraded) { is_upgraded_ = is_upgraded; }
  // Installs a configuration file, which the server uses when it next starts (F-507). Until the first call, the server
  // uses the run's initial file.
  void deploy(const Deployment& deployment) { deployment_ = deployment; }
  [[nodiscard]] const std::optional<Deployment>& deployment() const { return deployment_; }
  // Lets the server start again after a transient fault, which may have made it refuse to start.
  void try_again() {
    is_out_ = needs_operator() && disk_.holds("data/diverged");
    leader_wait_.reset();
    has_found_leader_ = false;
  }
  // Ends the faults of the disk and the clock for the rest of the run.
  void heal();
  [[nodiscard]] Wear& wear() { return wear_; }
  [[nodiscard]] const Wear& wear() const { return wear_; }
  void remember_disk() { wear_.earlier = disk_; }
  // Flips a bit in the memory of the process (F-312). With `is_in_digest`, the flip also changes the state's digest, so
  // only a comparison with other servers can detect it. Returns false if the application does not simulate this fault.
  virtual bool flip_memory(bool /*is_in_digest*/) { return false; }
  // F-706: rolls the disk back to the image that remember_disk() saved. Returns false if there is no image. The server
  // must be down.
  bool goes_back();
  // F-706: tries to start this server with a copy of the data directory of `other`, and returns whether that succeeded.
  // The server must be down, and gets its own directory back afterwards.
  bool serves_from(const Server& other);
  // F-706: replaces the disk with a file-by-file copy of the image that remember_disk() saved. Returns false if this
  // incarnation has no image. The server must be down.
  bool put_back_copy();
  // Returns whether acknowledged data may be missing, now or after the next start.
  [[nodiscard]] bool is_in_doubt() const { return wear_.is_in_doubt; }

  // ---- Accessors.
  [[nodiscard]] NodeId id() const { return id_; }
  [[nodiscard]] virtual const formats::ContentFormat& format() const = 0;
  [[nodiscard]] const raft::Configuration& founding() const { return founding_; }
  // Returns the cluster in which this server last ran as a member.
  [[nodiscard]] const paxos::Cluster& cluster() const { return cluster_; }
  [[nodiscard]] bool is_of_successor() const;
  [[nodiscard]] const host::StorageService& storage() const;  // The server must be up.
  [[nodiscard]] std::uint64_t lives() const { return lives_; }
  // Returns whether the process keeps the feature level from rising above Knobs::held_level. The server must be up.
  [[nodiscard]] bool holds_level() const;
  // Describes the automatic membership changes that are still pending, or returns an empty string. The server must be
  // up.
  [[nodiscard]] virtual std::string unfinished_membership_work() const { return {}; }
  // Returns whether no process on this machine has allowed a level above Knobs::held_level.
  [[nodiscard]] bool has_always_held_level() const { return has_always_held_level_; }
  // Returns the server lines of the deployment's file, or those of the initial file if there is no deployment.
  [[nodiscard]] std::vector<formats::ServerLine> server_lines(const std::optional<Deployment>& deployment) const;
  [[nodiscard]] std::vector<formats::ServerLine> all_server_lines() const;
  // These require that the server is up.
  [[nodiscard]] const host::PeerService& peers() const;
  [[nodiscard]] Transport& transport() const;
  [[nodiscard]] formats::PeerIdentity peer_identity() const;
  [[nodiscard]] std::string host() const;
  // Returns whether the disk was ever damaged, so that it may lack data that an earlier process acknowledged.
  [[nodiscard]] bool was_damaged() const { return wear_.was_damaged; }
  [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
  [[nodiscard]] raft::Member as_member(raft::MemberRole role) const;
  [[nodiscard]] const raft::Core& core() const;  // Requires is_serving().
  [[nodiscard]] bool takes_clients() const;      // Requires is_serving().
  [[nodiscard]] const node::Node& node() const;  // Requires is_serving().
  [[nodiscard]] const Counters& counters() const { return counters_; }
  // Describes the disk work in progress, or returns an empty string if there is none. Requires is_serving().
  [[nodiscard]] std::string work() const;

 protected:
  // ---- Hooks for the application, in the order in which a process calls them.
  // Called when a process starts. The application may change `options`.
  virtual void boot(host::StartOptions& options, Counters& counters) = 0;
  // Discards any application state loaded so far, and returns a sink that loads a snapshot.
  virtual formats::SnapshotSink sink() = 0;
  // Called when the data has been recovered. The returned node must live until ended().
  virtual node::Node& begin(Restart restart, Counters& counters) = 0;
  // See host::StartEnvironment. Only the `replica` program continues after an operator has accepted a loss.
  virtual Result<void> rescue(node::StoredLog&& /*stored*/, const node::NewCluster& /*cluster*/,
                              const node::WriteFirstSnapshot& /*write*/) {
    return failure(ErrorCode::refused, "this program ends with its cluster");
  }
  // Called with each output of the node, before it is carried out.
  virtual void observe_output(const node::Output& /*output*/) {}
  // Applies all entries that are committed and on this server's disk.
  virtual void apply_all() = 0;
  // Returns whether the application is in a call that takes simulated time. It asks for a turn when the call ends.
  [[nodiscard]] virtual bool is_in_slow_call() const { return false; }
  // Returns whether an installed snapshot is still being loaded. The program then checks the new state itself.
  [[nodiscard]] virtual bool is_loading() const { return false; }
  // Answers the reads that Raft has confirmed or refused. Only `reads` and `refused_reads` are set in `output`.
  virtual void answer_reads(const node::Output& output) = 0;
  // These are called when a snapshot begins, and when the log on disk has reached its entry.
  virtual void before_snapshot() {}
  virtual void before_snapshot_is_written() {}
  // Returns the digest that the state would have without any injected bit flip.
  [[nodiscard]] virtual std::uint64_t true_digest() const;
  virtual void mend_memory() {}
  virtual void after_installation() {}
  // Called when the process has ended. `power` says whether the machine lost power.
  virtual void ended(bool power) = 0;

  // Runs `call` after the delay, unless this process has ended by then. A pause postpones the call.
  template <class Call>
  void later(std::int64_t microseconds, const Call& call) {
    around_.scheduler.after(microseconds, [this, life = lives_, call] {
      if (process_ == nullptr || lives_ != life) {
        return;
      }
      if (is_paused()) {
        // Run after the messages that arrived during the pause.
        later(elapsed_us(around_.scheduler.now(), paused_until_) + 1, call);
        return;
      }
      call();
    });
  }

  // Returns the true simulated time of the node's last tick.
  [[nodiscard]] MonoTime ticked_at() const;
  [[nodiscard]] MonoTime deadline(MonoTime now) const override;
  // Returns whether the disk is too full to accept client writes.
  [[nodiscard]] bool is_low_on_space() const;
  [[nodiscard]] bool is_crowded() const { return is_crowded_; }
  [[nodiscard]] const Surroundings& around() const { return around_; }
  [[nodiscard]] const Clock& clock() const { return clock_; }
  // Returns the time on this machine's own clock.
  [[nodiscard]] MonoTime now() const override { return clock_.monotonic(around_.scheduler.now()); }
  [[nodiscard]] MonoTime paused_until() const { return paused_until_; }

 private:
  struct Process;

  // Starting a process.
  [[nodiscard]] host::Started<host::OpenedData> open_data(MachineStart& start);
  [[nodiscard]] host::Logger logger();
  [[nodiscard]] host::PeerOptions peer_options();
  [[nodiscard]] bool is_on_second_host() const { return deployment_ && deployment_->moved.contains(id_); }
  void refuse_start(const host::StartFailure& failure);
  void begin_bootstrap(const std::optional<paxos::Cluster>& own_cluster);
  void after_bootstrap_turn(const Result<void>& turned);
  void begin_leader_wait(const storage::Identity& identity);
  void adopt_incarnation(std::uint64_t stored);
  void begin_process(host::OpenedData data);
  void begin_member(const paxos::Cluster& cluster);
  void judge_cluster(const host::OpenedData& data);

  // Running a turn of the event loop.
  void run_turn(host::Member::Wakeup wakeup);
  void schedule_turn();
  void hold_up();
  void send_later(std::int64_t delay_us, formats::PeerEnvelope envelope, std::uint32_t id);
  [[nodiscard]] bool has_work() const override { return false; }
  void take_requests(MonoTime /*now*/) override {}  // Simulated clients submit their requests between turns.
  void on_output(const node::Output& output, MonoTime now) override;
  bool apply(std::int64_t budget_ms) override;
  [[nodiscard]] bool wants_snapshot(MonoTime now) override;
  void deliver(MonoTime until) override;
  void end_turn(MonoTime now) override;
  void tick(MonoTime now) override;
  void on_handover(NodeId successor, host::HandoverCause cause) override;
  void before_link_event(const host::LinkEvent& event) override;
  void before_message(NodeId from, const formats::PeerMessage& message, MonoTime now) override;
  void after_message(const Result<void>& taken) override;
  void before_tick(MonoTime now) override;
  void after_output(node::Output& output) override;
  void after_flush(raft::PersistToken token) override;
  void note_writes(const node::Output& output);
  void judge_files() const;
  void judge_syncs(std::uint64_t syncs);
  void watch_repair();

  // Ending a process.
  [[nodiscard]] bool exit_if_too_old();
  void end_member();
  void judge_handover() const;
  void stop_diverged(const node::Divergence& divergence);
  void finish_member();

  [[nodiscard]] bool is_recalled() const { return recalled_ == incarnation_; }
  [[nodiscard]] bool may_begin_anew() const { return is_recalled() || has_found_leader_; }
  // Returns whether an operator has accepted a data loss. From then on, servers find and join their cluster through the
  // bootstrap protocol.
  [[nodiscard]] bool is_after_loss() const { return around_.judges.is_retired(); }
  void become(std::uint64_t incarnation);

  // The disk's threads.
  [[nodiscard]] WallTime wall_time() const override { return clock_.wall(around_.scheduler.now()); }
  void run_on(host::DiskThread thread, host::Task task) override;
  void run_on_loop(host::Task task) override;
  void on_snapshot_begun(raft::LogId point) override;
  void on_snapshot_logged() override { before_snapshot_is_written(); }
  void on_snapshot_installed(raft::LogId point) override;
  void on_snapshot_refused(const Error& why) override;
  void schedule_task(host::DiskThread thread);
  void run_task(host::DiskThread thread);
  void run_loop_tasks();
  void flush_all() override;
  // Occasionally arranges that one of the next disk operations fails, or crashes the process (F-202).
  void tempt_fate();
  // If an injected crash has occurred in a disk operation, ends the process and returns true.
  [[nodiscard]] bool has_met_fate();
  void fail_stop(const Error& error);
  [[nodiscard]] raft::Config config();
  [[nodiscard]] raft::Timing timing() const {
    return deployment_.value_or(Deployment{}).timing.value_or(around_.knobs.timing);
  }
  void tell(std::string_view what, std::string_view words = {});

  NodeId id_;
  Surroundings around_;
  raft::Configuration& founding_;
  const std::vector<std::unique_ptr<Server>>* machines_ = nullptr;
  bool is_founder_;
  Prng prng_;
  Disk disk_;
  Clock clock_;
  std::uint64_t incarnation_ = 0;
  std::uint64_t lives_ = 0;
  bool is_out_ = false;
  Wear wear_;
  bool is_spared_ = false;
  bool is_crowded_ = false;
  std::optional<Deployment> deployment_;
  std::uint64_t recalled_ = 0;  // The last incarnation that was told to set its data aside and rejoin.
  unsigned priority_ = raft::priority_default;
  bool is_upgraded_;
  bool has_always_held_level_;
  MonoTime paused_until_{};
  std::int64_t flush_lag_us_ = 0;
  bool has_had_flush_lag_ = false;
  bool is_hung_ = false;
  std::int64_t speed_percent_ = 100;
  std::shared_ptr<host::ReportExchange> report_exchange_;
  std::unique_ptr<Process> process_;
  // The following fields describe the current incarnation.
  std::unique_ptr<WaitingStart> bootstrap_;
  // Set while a server with damaged data waits for its peers to have a leader.
  std::unique_ptr<WaitingStart> leader_wait_;
  std::optional<bool> has_found_member_;  // The result of host::SecondClusterCheck, kept for the next call of start().
  bool has_found_leader_ = false;
  bool has_joined_ = false;
  paxos::Cluster cluster_;
  Conduct conduct_;
  Counters counters_;
};

// Returns the leader with the highest term, or null if there is none. `servers` holds pointers of any kind.
[[nodiscard]] Server* leader_among(const auto& servers) {
  Server* best = nullptr;
  for (const auto& server : servers) {
    const bool leads = server->is_serving() && server->core().role() == raft::Role::leader;
    if (leads && (best == nullptr || server->core().term() > best->core().term())) {
      best = &*server;
    }
  }
  return best;
}

}  // namespace quorate::sim
