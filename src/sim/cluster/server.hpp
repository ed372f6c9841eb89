#pragma once

// One machine of the simulated cluster. Its disk and its clock stay, and its process comes and goes. The process is the
// production host::Member, with the production start, disk classes and peer layer. This class is its environment, and a
// subclass supplies its application.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/prng.hpp"
#include "formats/feature_level.hpp"
#include "host/disk/disk_environment.hpp"
#include "host/disk/storage_service.hpp"
#include "host/member/member.hpp"
#include "host/startup/open_data.hpp"
#include "node/node.hpp"
#include "raft/core.hpp"
#include "sim/checkers/conduct.hpp"
#include "sim/cluster/deployment.hpp"
#include "sim/cluster/network.hpp"
#include "sim/cluster/surroundings.hpp"
#include "sim/cluster/transport.hpp"
#include "sim/cluster/waiting_start.hpp"
#include "sim/damage/wear.hpp"
#include "sim/kernel/clock.hpp"
#include "sim/kernel/disk.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::sim {

struct MachineStart;

// What a start found on the disk. The application's state went into Server::sink().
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
  // `founding`: the members that the cluster was founded with; this machine is one of them or not. Where
  // restored servers elect the first member, the server that starts first sets it.
  Server(NodeId id, const Surroundings& around, raft::Configuration& founding, bool is_founder, std::uint64_t seed);

  ~Server() override;
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // ---- Its life.
  // All machines, this one too, by id. Call it before the first start.
  void meet(const std::vector<std::unique_ptr<Server>>& machines) { machines_ = &machines; }
  void start();
  // The process ends; with `power` everything that was not synced may go too. An I/O that is under way may be cut
  // short.
  void crash(bool power);
  // The process flushes its log and ends at once, without handing over. One that is paused or waits for its disk is
  // killed.
  void stop();
  // The process is asked to stop, as by SIGTERM, and ends when its member is over. It is up.
  void request_stop();
  void pause(std::int64_t microseconds);
  // The disk is replaced by an empty one: another incarnation (F-311). It is down.
  void wipe();
  // An operator restores a backup onto the disk, which is empty.
  void restore_backup();
  [[nodiscard]] bool is_up() const { return process_ != nullptr; }
  [[nodiscard]] bool is_serving() const { return is_up() && !is_out_; }
  // Its disk is damaged so that it does not start without help.
  [[nodiscard]] bool is_out() const { return is_out_; }
  // It is out, and has told the operator to empty its directory.
  [[nodiscard]] bool needs_operator() const { return is_out_ && leader_wait_ == nullptr; }
  // Its start runs the bootstrap protocol, to find its cluster or to check that there is no second one.
  [[nodiscard]] bool is_bootstrapping() const { return bootstrap_ != nullptr; }
  // A process has run with this disk as a member of the cluster.
  [[nodiscard]] bool has_joined() const { return has_joined_; }
  [[nodiscard]] bool is_paused() const { return paused_until_ > around_.scheduler.now(); }
  [[nodiscard]] std::int64_t pause_left_us() const;
  // A flush that began while its disk hung (F-308) is not over: it can promise nothing.
  [[nodiscard]] bool waits_for_disk() const;

  // ---- What comes in.
  // Runs a turn of the member, which is up, because something has come in. A pause delays that.
  void turn() { run_turn(host::Member::Wakeup::other); }
  void count_refused_stranger() { ++counters_.refused_strangers; }
  // An operator's request. The members in `moved` get the address of their second host.
  Result<void> change_members(std::vector<raft::Member> target, const MachineSet& moved = {});
  Result<void> transfer(NodeId target);
  void take_snapshot();
  void accept_loss();

  // ---- Faults of disk and clock.
  [[nodiscard]] Disk& disk() { return disk_; }
  [[nodiscard]] const Disk& disk() const { return disk_; }
  [[nodiscard]] Clock& clock() { return clock_; }
  void set_flush_lag(std::int64_t microseconds) { flush_lag_us_ = microseconds; }
  // What is written from now on does not end while its process lives (F-308).
  void set_hung(bool is_hung) { is_hung_ = is_hung; }
  [[nodiscard]] bool is_hung() const { return is_hung_; }
  // Its process gets so many per cent of the time that it wants: less than 100 also hold it up between any two of its
  // acts (F-205).
  void set_speed(std::int64_t percent) { speed_percent_ = percent; }
  // No other client finds a descriptor here (F-208).
  void set_crowded(bool is_crowded) { is_crowded_ = is_crowded; }
  // From its next start on it runs the version that knows this feature level (F-207), as far as this binary has it.
  void set_version(std::uint32_t feature_level);
  // Its configuration file and binary from its next start on (F-507). Nullopt: as the cluster began.
  void deploy(const Deployment& deployment) { deployment_ = deployment; }
  [[nodiscard]] const std::optional<Deployment>& deployment() const { return deployment_; }
  // A fault has passed for which a start may have refused, so somebody starts it again.
  void try_again() {
    is_out_ = needs_operator() && disk_.holds("data/diverged");
    leader_wait_.reset();
    has_found_leader_ = false;
  }
  // Disk and clock are well from now on, and nothing more happens to them.
  void heal();
  [[nodiscard]] Wear& wear() { return wear_; }
  [[nodiscard]] const Wear& wear() const { return wear_; }
  void remember_disk() { wear_.earlier = disk_; }
  // A bit flips in the memory of its process (F-312). `is_in_digest`: so that only the comparison with the others shows
  // it. False: its application has no such fault.
  virtual bool flip_memory(bool /*is_in_digest*/) { return false; }
  // F-706: the machine is put back to an image, of when the disk was remembered. It is down. False: there is none.
  bool goes_back();
  // F-706: it is started with a copy of that server's directory in place of its own, and gets its own back. Whether it
  // served. It is down.
  bool serves_from(const Server& other);
  // F-706: the disk as it was remembered takes the place of what is there, copied file by file. It is down. False:
  // nobody has remembered it since it was new.
  bool put_back_copy();
  // Some of what it promised may be missing, now or after its next start.
  [[nodiscard]] bool is_in_doubt() const { return wear_.is_in_doubt; }

  // ---- What can be seen.
  [[nodiscard]] NodeId id() const { return id_; }
  [[nodiscard]] virtual const formats::ContentFormat& format() const = 0;
  [[nodiscard]] const raft::Configuration& founding() const { return founding_; }
  // Of the last process that has run as a member.
  [[nodiscard]] const paxos::Cluster& cluster() const { return cluster_; }
  [[nodiscard]] bool is_of_successor() const;
  [[nodiscard]] const host::StorageService& storage() const;  // It is up.
  [[nodiscard]] std::uint64_t lives() const { return lives_; }
  // The highest feature level that its running process supports.
  [[nodiscard]] std::uint32_t version() const { return version_; }
  // What its program's membership policy has yet to achieve; empty if nothing. It is up.
  [[nodiscard]] virtual std::string unfinished_membership_work() const { return {}; }
  // The highest feature level that a process of this machine has known.
  [[nodiscard]] std::uint32_t newest_version() const { return newest_version_; }
  // Returns the server lines of a file, which is that of the cluster's beginning without a deployment.
  [[nodiscard]] std::vector<formats::ServerLine> server_lines(const std::optional<Deployment>& deployment) const;
  [[nodiscard]] std::vector<formats::ServerLine> all_server_lines() const;
  // These are of the process that is up.
  [[nodiscard]] const host::PeerService& peers() const;
  [[nodiscard]] Transport& transport() const;
  [[nodiscard]] formats::PeerIdentity peer_identity() const;
  [[nodiscard]] std::string host() const;
  // Bits of its disk have rotted, once: it may lack something that its earlier process acknowledged.
  [[nodiscard]] bool was_damaged() const { return wear_.was_damaged; }
  [[nodiscard]] std::uint64_t incarnation() const { return incarnation_; }
  [[nodiscard]] raft::Member as_member(raft::MemberRole role) const;
  [[nodiscard]] const raft::Core& core() const;  // It is up and serving.
  [[nodiscard]] bool takes_clients() const;      // The same.
  [[nodiscard]] const node::Node& node() const;  // The same.
  [[nodiscard]] const Counters& counters() const { return counters_; }
  // What its process, which serves, has under way on the disk; empty: nothing.
  [[nodiscard]] std::string work() const;

 protected:
  // ---- The application of a process, in the order of its life.
  // A process starts, and may still change what its start is told.
  virtual void boot(host::StartOptions& options, Counters& counters) = 0;
  // Forgets what the start has loaded so far, and returns the sink for a snapshot.
  virtual formats::SnapshotSink sink() = 0;
  // Its data has been read. The node must live until ended().
  virtual node::Node& begin(Restart restart, Counters& counters) = 0;
  // It may change how the member deals with its peers.
  virtual void configure(host::PeerOptions& /*options*/) {}
  // See host::StartEnvironment. Only the whole replica goes on after an accepted loss.
  virtual Result<void> rescue(node::StoredLog&& /*stored*/, const node::NewCluster& /*cluster*/,
                              const node::WriteFirstSnapshot& /*write*/) {
    return failure(ErrorCode::refused, "this program ends with its cluster");
  }
  // The node has returned an output, which is not carried out yet.
  virtual void observe_output(const node::Output& /*output*/) {}
  // Applies all that is committed and durable here.
  virtual void apply_all() = 0;
  // `output` holds only read barriers.
  virtual void answer_reads(const node::Output& output) = 0;
  virtual void before_snapshot() {}
  // Of the state, without a flipped bit.
  [[nodiscard]] virtual std::uint64_t true_digest() const;
  virtual void mend_memory() {}
  virtual void after_installation() {}
  // That process has ended, by a loss of power or not.
  virtual void ended(bool power) = 0;

  // What happens later, if this process still lives then; after a pause, when it is over.
  template <class Call>
  void later(std::int64_t microseconds, const Call& call) {
    around_.scheduler.after(microseconds, [this, life = lives_, call] {
      if (process_ == nullptr || lives_ != life) {
        return;
      }
      if (is_paused()) {
        // Behind the messages that waited meanwhile.
        later(elapsed_us(around_.scheduler.now(), paused_until_) + 1, call);
        return;
      }
      call();
    });
  }

  // When the node was last given the time, by the world's clock.
  [[nodiscard]] MonoTime ticked_at() const;
  [[nodiscard]] MonoTime deadline(MonoTime now) const override;
  // The log takes no writes of clients now.
  [[nodiscard]] bool is_low_on_space() const;
  [[nodiscard]] bool is_crowded() const { return is_crowded_; }
  [[nodiscard]] const Surroundings& around() const { return around_; }
  [[nodiscard]] const Clock& clock() const { return clock_; }
  // By its own clock.
  [[nodiscard]] MonoTime now() const override { return clock_.monotonic(around_.scheduler.now()); }
  [[nodiscard]] MonoTime paused_until() const { return paused_until_; }

 private:
  struct Process;

  // The start.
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

  // A turn.
  void run_turn(host::Member::Wakeup wakeup);
  void schedule_turn();
  void hold_up();
  void send_later(std::int64_t delay_us, formats::PeerEnvelope envelope, std::uint32_t id);
  [[nodiscard]] bool has_work() const override { return false; }
  void take_requests(MonoTime /*now*/) override {}  // The simulated clients submit theirs between two turns.
  void on_output(const node::Output& output, MonoTime now) override;
  bool apply(std::int64_t budget_ms) override;
  [[nodiscard]] bool wants_snapshot(MonoTime now) override;
  void deliver(MonoTime until) override;
  void end_turn(MonoTime now) override;
  void tick(MonoTime now) override;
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

  // The end.
  [[nodiscard]] bool agree_on_version();
  void end_member();
  void judge_handover() const;
  void stop_diverged(const node::Divergence& divergence);
  void finish_member();

  [[nodiscard]] bool is_recalled() const { return recalled_ == incarnation_; }
  [[nodiscard]] bool may_begin_anew() const { return is_recalled() || has_found_leader_; }
  // After an accepted loss, every start finds its cluster and is admitted by the bootstrap protocol.
  [[nodiscard]] bool is_after_loss() const { return around_.judges.is_retired(); }
  void become(std::uint64_t incarnation);

  // The disk's threads.
  [[nodiscard]] WallTime wall_time() const override { return clock_.wall(around_.scheduler.now()); }
  void run_on(host::DiskThread thread, host::Task task) override;
  void run_on_loop(host::Task task) override;
  void on_snapshot_begun(raft::LogId point) override;
  void on_snapshot_installed(raft::LogId point) override;
  void on_snapshot_refused(const Error& why) override;
  void schedule_task(host::DiskThread thread);
  void run_task(host::DiskThread thread);
  void run_loop_tasks();
  void flush_all() override;
  // Now and then the process dies in the midst of the disk's operations that follow (F-202), or one of them fails.
  void tempt_fate();
  // It did.
  [[nodiscard]] bool has_met_fate();
  void fail_stop(const Error& error);
  [[nodiscard]] raft::Config config();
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
  std::uint64_t recalled_ = 0;  // This incarnation has been told to set its data aside and rejoin.
  unsigned priority_ = raft::priority_default;
  std::uint32_t version_ = formats::first_feature_level;
  std::uint32_t newest_version_ = 0;
  MonoTime paused_until_{};
  std::int64_t flush_lag_us_ = 0;
  bool is_hung_ = false;
  std::int64_t speed_percent_ = 100;
  std::unique_ptr<Process> process_;
  // These belong to the incarnation.
  std::unique_ptr<WaitingStart> bootstrap_;
  std::unique_ptr<WaitingStart> leader_wait_;  // It runs from a start that has found damage until there is a leader.
  std::optional<bool> has_found_member_;       // The answer of the check for a second cluster, for the next start.
  bool has_found_leader_ = false;
  bool has_joined_ = false;
  paxos::Cluster cluster_;
  Conduct conduct_;
  Counters counters_;
};

}  // namespace quorate::sim
