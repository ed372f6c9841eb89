#pragma once

// LossTrial continues a run with an operator who accepts a loss of data, after which a successor cluster replaces the
// old one. It runs when damage has stopped the cluster. In some other runs it stages a loss: a minority that
// has all entries stays down, and the other voters are damaged or lag.
//
// During the trial servers crash, and the absent ones return early or late. LockClients check locks and fencing tokens.
// The trial itself checks that:
// - only one successor starts, and only after a majority has durably left the old cluster;
// - the successor keeps all entries that the running members had;
// - all listed servers serve the same state in the end.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/report.hpp"
#include "sim/zookeeper/lock_client.hpp"

namespace quorate::sim {

class LossTrial {
 public:
  LossTrial(const Surroundings& around, const std::vector<ReplicaServer*>& servers, Prng prng)
      : around_(around), servers_(servers), prng_(prng) {}

  // See Workload::go_on_after_loss().
  void run(bool is_needed, const std::function<void(std::int64_t)>& run_for);
  void add_to(Report& report) const;

 private:
  void list_members();
  void stage_loss();
  void damage(Server& server);
  [[nodiscard]] bool accept();
  void await_successor();
  void empty_overtaken();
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
  std::vector<Server*> early_leavers_;  // The voters that left before the successor was chosen.
  bool is_successor_chosen_ = false;
  MachineSet away_;
  FencedResource resource_;
  std::deque<LockClient> clients_;
  bool are_clients_active_ = false;
  std::uint64_t crashes_left_ = 0;
  raft::LogId promised_{};  // The end of the accepting server's log when the operator accepted the loss.
  std::optional<paxos::ClusterId> successor_;
  std::uint64_t late_members_ = 0;
};

}  // namespace quorate::sim
