#pragma once

// DamageGuard damages disks, but skips any damage that no cluster could survive (F-004). Each entry that may be
// committed keeps one intact copy, and a majority of the servers keep their identity, term and vote. The last writes
// before a crash are never erased, because no server could detect that.

#include <memory>
#include <vector>

#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/damage/file_damage.hpp"
#include "simulation/sim/nemesis/supervisor.hpp"

namespace quorate::sim {

class DamageGuard {
 public:
  DamageGuard(const Surroundings& around, const std::vector<std::unique_ptr<Server>>& servers, const Workload& workload,
              const Supervisor& supervisor)
      : around_(around), servers_(servers), workload_(workload), supervisor_(supervisor) {}

  // Also allows damage that leaves a majority of the voters unable to tell how many entries they have lost. The cluster
  // may then have to wait for an operator.
  void allow_waits() { allows_waits_ = true; }
  // Damages one of the server's files, and returns whether it did. With `is_ruthless`, even damage that the cluster
  // cannot survive is allowed, provided that the server can detect it.
  bool damage(Server& server, Damage how, bool is_ruthless, Prng& prng);
  // Returns whether the cluster would survive the loss of this server's whole disk.
  [[nodiscard]] bool may_lose(const Server& server) const;
  // Returns whether every entry that may be committed has a good copy on some voter other than `without`.
  [[nodiscard]] bool has_copies(const Server* without = nullptr) const;
  [[nodiscard]] bool has_majority() const;
  // A power failure may tear a slot of the identity file after the log was damaged. The server then cannot know its
  // last vote. This marks the disks of such servers as lost, and returns whether it has found a new one.
  bool note_lost_votes();
  // Returns whether the cluster is right to wait for an operator. That is the case if too many voters may have
  // lost entries that even the longest remaining log lacks. Each voter's own estimate of its loss is checked against
  // its disk. Call this when all servers that can start are running.
  [[nodiscard]] bool needs_operator() const;

 private:
  // The predicted result of starting a server from a disk.
  struct Forecast {
    bool keeps_identity = true;
    bool may_use_log = false;
    bool has_loss = false;
    // One of the identity file's two slots is invalid. Even a plain power loss can cause that.
    bool has_lost_slot = false;
    bool has_salvage = false;  // The server has moved files to the salvage folder for an unfinished repair.
    bool knows_end = true;
    raft::HardState hard_state = {};
    raft::LogId reach = {};  // The log's last entry. If entries were lost, an upper bound for the former last entry.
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
