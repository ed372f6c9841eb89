#pragma once

// DamageGuard damages disks, but withholds any damage that no cluster could survive (F-004). One good copy remains of
// each entry that may be committed, and a majority keeps its identity, term and vote. It also never blanks the last
// writes before a crash, because no server could detect that (the window of R-124).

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

  // Also allows damage after which a majority does not know where its logs ended. Only an operator can fix that
  //
  void allow_waits() { allows_waits_ = true; }
  // Returns false if nothing was damaged. With `is_ruthless`, only undetectable damage is withheld.
  bool damage(Server& server, Damage how, bool is_ruthless, Prng& prng);
  // Returns whether the cluster would survive the loss of this server's whole disk.
  [[nodiscard]] bool may_lose(const Server& server) const;
  // Returns whether every entry that may be committed has a good copy on some voter other than `without`.
  [[nodiscard]] bool has_copies(const Server* without = nullptr) const;
  [[nodiscard]] bool has_majority() const;
  // Returns whether the cluster has to wait for the operator. That is so if too few voters can be sure that the
  // longest log holds every entry that they acknowledged. A voter counts as unsure only if the real contents of its
  // disk justify that. Call it when all servers that can start are running.
  [[nodiscard]] bool needs_operator() const;

 private:
  // The predicted result of starting a server from a disk.
  struct Forecast {
    bool keeps_identity = true;
    bool may_use_log = false;
    bool has_loss = false;
    bool has_lost_slot = false;  // A slot of the identity file is invalid, which a power loss alone can cause.
    bool has_salvage = false;    // An earlier start set files aside for a repair that is not finished.
    bool knows_end = true;
    raft::HardState hard_state = {};
    raft::LogId reach = {};  // The last entry of the log, or after a loss, the highest that it may have held.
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
