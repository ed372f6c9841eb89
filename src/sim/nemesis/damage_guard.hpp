#pragma once

// DamageGuard damages disks at any time, and takes back what no cluster could survive (F-004). It leaves one good copy
// of each entry that counts, and a majority with its identity, term and vote. It also spares the window of R-124.

#include <memory>
#include <vector>

#include "sim/cluster/server.hpp"
#include "sim/cluster/workload.hpp"
#include "sim/damage/file_damage.hpp"
#include "sim/nemesis/supervisor.hpp"

namespace quorate::sim {

class DamageGuard {
 public:
  DamageGuard(const Surroundings& around, const std::vector<std::unique_ptr<Server>>& servers, const Workload& workload,
              const Supervisor& supervisor)
      : around_(around), servers_(servers), workload_(workload), supervisor_(supervisor) {}

  // From now on a majority may also lose track of where its logs ended, so that only the operator can go on.
  void allow_waits() { allows_waits_ = true; }
  // False: nothing was damaged. `is_ruthless`: only the window is spared.
  bool damage(Server& server, Damage how, bool is_ruthless, Prng& prng);
  // Whether the others can do without everything that this server has.
  [[nodiscard]] bool may_lose(const Server& server) const;
  // Whether the disks as they are leave the cluster what it needs to heal.
  [[nodiscard]] bool has_copies(const Server* without = nullptr) const;
  [[nodiscard]] bool has_majority() const;
  // Whether the cluster has to wait for the operator, because too few voters can know that the longest log has all
  // that they have acknowledged. All servers that can start are running. A server's doubt counts only
  // as far as the true bytes of its disk justify it.
  [[nodiscard]] bool needs_operator() const;

 private:
  // What a start would make of a disk.
  struct Forecast {
    bool keeps_identity = true;
    bool may_use_log = false;
    bool has_loss = false;
    bool has_lost_slot = false;  // A loss of power may tear one.
    bool has_salvage = false;    // Of an earlier start, whose repair is not over.
    bool knows_end = true;
    raft::HardState hard_state = {};
    raft::LogId reach = {};  // The end of its log, or its ceiling.
  };
  [[nodiscard]] static Forecast forecast(const Server& server, Disk& disk);
  [[nodiscard]] bool is_in_window(const Server& server, const Forecast& start) const;
  void judge_forecast(const Server& server, const Forecast& start) const;
  [[nodiscard]] bool has_sure_majority(const Server* without) const;
  [[nodiscard]] bool has_passing_fault() const;
  [[nodiscard]] bool is_lost(const raft::Member& member) const;
  [[nodiscard]] std::vector<const raft::Configuration*> configurations() const;

  Surroundings around_;
  const std::vector<std::unique_ptr<Server>>& servers_;
  const Workload& workload_;
  const Supervisor& supervisor_;
  bool allows_waits_ = false;
};

}  // namespace quorate::sim
