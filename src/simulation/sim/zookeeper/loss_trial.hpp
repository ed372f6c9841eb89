#pragma once

// LossTrial tests recovery from data loss at the end of a run. A simulated operator tells the cluster to accept
// the loss. The servers then leave the old cluster and form a new cluster, called `successor` in the code, from the
// surviving data. The trial runs whenever damage has stopped the cluster. In some other runs it causes the loss itself:
// the only voters that have all entries are a minority and stay down, and the rest are damaged or lag.
//
// During the trial, servers crash, and those that were down return before or after the new cluster forms. LockClients
// check locks and fencing tokens. The trial itself checks that:
// - only one new cluster starts, and only after a majority has durably left the old cluster;
// - the new cluster keeps all entries that the running members had;
// - in the end, all servers in the configuration files serve the same state.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/zookeeper/lock_client.hpp"

namespace quorate::sim {

class LossTrial {
 public:
  LossTrial(const Surroundings& around, const std::vector<ReplicaServer*>& servers, Prng prng)
      : around_(around), servers_(servers), prng_(prng) {}

  // Runs the trial. `is_needed` means that damage has stopped the cluster, and `run_for` advances the simulation by
  // some microseconds.
  void run(bool is_needed, const std::function<void(std::int64_t)>& run_for);
  void add_to(Report& report) const;

 private:
  void list_members();
  void stage_loss();
  void damage(Server& server);
  [[nodiscard]] bool accept();
  void await_successor();
  void empty_overtaken();
  [[nodiscard]] bool rescue_longest_log();
  // Runs until `is_done` is true, for at most `timeouts` election timeouts plus `seconds`. Returns is_done().
  bool pass(std::int64_t timeouts, std::int64_t seconds, const std::function<bool()>& is_done);
  void supervise(Server& server);
  void note_departures();
  void check_successor(const Server& server);
  [[nodiscard]] bool is_served() const;
  [[nodiscard]] bool has_converged() const;
  void fail(const std::string& what) const;

  Surroundings around_;
  const std::vector<ReplicaServer*>& servers_;
  Prng prng_;
  std::function<void(std::int64_t)> run_for_;
  std::vector<Server*> listed_;
  std::vector<Server*> voters_;
  QuorumSystem quorums_;                // That of `voters_`.
  std::vector<Server*> early_leavers_;  // The voters that left the old cluster before the new cluster was decided.
  bool is_successor_chosen_ = false;
  MachineSet away_;
  FencedResource resource_;
  std::deque<LockClient> clients_;
  bool are_clients_active_ = false;
  std::uint64_t crashes_left_ = 0;
  // The last entry that the new cluster must keep. It is the end of the log of the server on which the operator
  // accepted the loss, or of the shortest such log.
  raft::LogId promised_{};
  std::optional<paxos::ClusterId> successor_;
  std::uint64_t late_members_ = 0;
};

}  // namespace quorate::sim
