#pragma once

// Simulates a Helm chart or supervisor that manages a cluster through its configuration files (F-507). It edits the
// `server.N` lines, restarts the servers one at a time, moves some to another host, and switches off the machines that
// are no longer listed. It never sends a reconfig, so the leader has to remove those members by itself.
//
// There are two other kinds of edit. In one, the servers keep running and reload their files. The other changes
// only which servers are observers.

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "replicated_log/raft/common/configuration.hpp"
#include "simulation/sim/cluster/deployment.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Supervisor {
 public:
  using Servers = std::vector<std::unique_ptr<Server>>;

  // `stop` ends a server's process. The caller restarts stopped servers, unless is_switched_off() is true for them.
  Supervisor(const Surroundings& around, Servers& servers, std::function<void(Server&)> stop);

  // Starts one edit, drawn from `seed`, with `pace_us` between two restarts. `current` is the leader's committed
  // configuration. Returns false if the previous edit has not taken effect yet, or if a member has lost data.
  bool edit(const raft::Configuration& current, std::uint64_t seed, std::int64_t pace_us);
  // Restarts the server on its second host. Only its own file is edited.
  void move(Server& server);
  // Completes the edit under way at once.
  void finish();

  [[nodiscard]] bool is_rolling() const { return !steps_.empty(); }
  // Returns whether the files have, or are getting, other groups than `current`.
  [[nodiscard]] bool is_regrouping(const raft::Configuration& current) const {
    return groups_ && (is_rolling() || *groups_ != current.groups);
  }
  [[nodiscard]] bool is_listed(NodeId id) const { return listed_.contains(id); }
  [[nodiscard]] bool is_observer(NodeId id) const { return observers_.contains(id); }
  [[nodiscard]] bool is_switched_off(NodeId id) const { return off_.contains(id); }

 private:
  [[nodiscard]] MachineSet draw_observers(Prng& prng) const;
  void regroup(const raft::Configuration& current, Prng& prng);
  void add_step(NodeId id, Prng& prng);
  void roll(std::int64_t pace_us);
  void take_step();

  Surroundings around_;
  Servers& servers_;
  std::function<void(Server&)> stop_;
  MachineSet listed_;
  MachineSet moved_;
  MachineSet observers_;
  MachineSet off_;
  std::optional<QuorumGroups> groups_;  // It is unset until the first edit of the groups.
  bool is_reloading_ = false;           // The servers reload the current edit without a restart.
  std::vector<NodeId> steps_;           // The servers that still wait for the edit. The next one is at the back.
};

}  // namespace quorate::sim
