#pragma once

// LossTrial continues a run with an operator who accepts a loss. That happens where damage has ended the
// cluster. Some other runs get a staged loss: a minority stays away with all entries, and the other voters are damaged
// or behind.
//
// Servers crash meanwhile, and the absent ones return early or late. LockClients check locks and fences. The trial
// checks that only one successor starts, and only after a majority has durably left, that it keeps what the running
// members had, and that all listed servers serve one state in the end.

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
  // Lets time pass until `is_done`, for so many election timeouts and seconds at most. Returns whether it is done.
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
  raft::LogId promised_{};  // The accepting server had this when the operator decided.
  std::optional<paxos::ClusterId> successor_;
  std::uint64_t late_members_ = 0;
};

}  // namespace quorate::sim
