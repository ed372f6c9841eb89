#pragma once

#include <functional>
#include <vector>

#include "replicated_log/host/member/start_stages.hpp"
#include "replicated_log/host/peers/bootstrap_port.hpp"
#include "simulation/sim/cluster/transport.hpp"
#include "simulation/sim/kernel/alarm.hpp"

namespace quorate::sim {

// Simulates a process that talks to its peers during startup, before Raft runs. It drives one host::StartStage over the
// production host::BootstrapPort.
class StageProcess {
 public:
  struct Machine {
    NodeId id{};
    bool is_second_host = false;
    const Clock& clock;
    const MonoTime& paused_until;
  };
  // A callback that gets the outcome of each turn. It may destroy the StageProcess.
  using AfterTurn = std::function<void(const Result<void>&)>;

  // The references must outlive the process.
  StageProcess(const Surroundings& around, const Machine& machine, const host::PeerOptions& options,
               host::StartStage& stage, AfterTurn after_turn);

 private:
  void turn();

  Scheduler& scheduler_;
  const MonoTime& paused_until_;
  host::StartStage& stage_;
  AfterTurn after_turn_;
  Alarm timer_;
  Transport transport_;
  host::BootstrapPort port_;
  std::vector<host::TransportEvent> events_;
  std::vector<host::PeerPort::FoundingReceived> received_;
  std::vector<paxos::FoundingEnvelope> outgoing_;
};

}  // namespace quorate::sim
