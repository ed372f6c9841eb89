#pragma once

#include <memory>
#include <vector>

#include "simulation/sim/cluster/deployment.hpp"
#include "simulation/sim/cluster/server.hpp"

namespace quorate::sim {

// Yardstick decides whether progress is due (I-407): where plain Raft would go on with sound disks, Quorate must.
//
// Yardstick reads what the simulator has done to the disks and links, and the checkers' own record of each log. It
// never asks a server whether it has a reason to wait, because a server that waits by mistake would then pass the
// check.
class Yardstick {
 public:
  using Servers = std::vector<std::unique_ptr<Server>>;

  Yardstick(const Surroundings& around, const Servers& servers) : around_(around), servers_(servers) {}

  // Returns whether the server has been a member, and its disk holds all that it has promised.
  [[nodiscard]] static bool is_sound(const Server& server);
  // Returns whether the servers in `core` can elect one of themselves, and commit, without any other server.
  [[nodiscard]] bool can_go_on(const MachineSet& core) const;
  // Returns whether this server of the core must complete its clients' writes. The server is exempt if it is no longer
  // a member, or if it cannot reach a leader outside the core that the others still follow.
  [[nodiscard]] bool is_owed_writes(const Server& server) const;

 private:
  [[nodiscard]] raft::LogId last_of(NodeId id) const;
  [[nodiscard]] bool can_win(const Server& candidate, const MachineSet& core) const;
  [[nodiscard]] bool is_member(const raft::Configuration& configuration, NodeId id) const;

  Surroundings around_;
  const Servers& servers_;
};

}  // namespace quorate::sim
