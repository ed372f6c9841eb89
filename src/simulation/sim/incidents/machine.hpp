#pragma once

// A machine in an incident. It starts the production code as `quorate serve` does, on a disk that may hide another one.

#include <memory>
#include <optional>

#include "replicated_log/host/common/report_exchange.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/cluster/stage_process.hpp"
#include "simulation/sim/incidents/member_process.hpp"
#include "simulation/sim/kernel/disk.hpp"

namespace quorate::sim::incidents {

class Machine {
 public:
  Machine(const Surroundings& around, NodeId id, const host::ClusterOptions& cluster, const storage::Paths& paths,
          Prng& prng);

  // These do nothing if the server is already running or stopped.
  void start(bool is_told_to_found = false);
  void stop();
  void lose_power();
  // Calls `work` while the server runs with a package's file, which has no server lines and no myid.
  void run_standalone(const std::function<void()>& work);

  [[nodiscard]] NodeId id() const { return options_.node; }
  [[nodiscard]] const storage::Paths& paths() const { return options_.paths; }
  [[nodiscard]] const host::ClusterOptions& cluster_options() const { return options_.cluster; }
  [[nodiscard]] bool is_running() const { return member_ || waiting_; }
  // Returns null unless the server runs as a member.
  [[nodiscard]] MemberProcess* member() const { return member_.get(); }
  [[nodiscard]] bool takes_clients() const { return member_ && member_->takes_clients(); }
  [[nodiscard]] std::uint64_t lives() const { return lives_; }
  // What `quorate doctor --config` sees on this machine.
  [[nodiscard]] host::ServerReports reports();

  Disk disk;
  std::optional<Disk> hidden;  // A volume that is not mounted, or the directory below the mount.
  bool is_gone = false;
  // The machine's place in the network, if that is not its server's id. Such a machine must never become a member.
  std::optional<NodeId> place;

 private:
  // A start that waits for other servers.
  struct Waiting {
    std::optional<storage::DataDirectory> directory;
    std::unique_ptr<host::StartStage> stage;
    std::optional<StageProcess> process;
  };

  void restart(host::RestartReason restart_reason);
  void open(MachineStart start);
  void wait_for_peers(const MachineStart& start);
  // Runs the stage. When it is over, `note` passes its result to the next attempt, or returns false to exit.
  template <class Stage>
  void run_stage(std::unique_ptr<Stage> stage, bool (*note)(const Stage&, MachineStart&));
  void end_process();

  Surroundings around_;
  Prng& prng_;
  Clock clock_{1'000'000'000};
  const MonoTime never_paused_{};
  host::StartOptions options_;
  host::PeerOptions peers_;
  std::unique_ptr<Waiting> waiting_;
  std::unique_ptr<MemberProcess> member_;
  std::uint64_t lives_ = 0;
};

}  // namespace quorate::sim::incidents
