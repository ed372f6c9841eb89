#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "replicated_log/node/common/pump.hpp"
#include "simulation/sim/cluster/surroundings.hpp"

namespace quorate::sim {

class Server;

// Checks that one process, while it leads, never raises the feature level above what a member allows. A member
// may be downgraded at any time, so only what the leader can know about the members counts.
class LevelChecker {
 public:
  // `servers` are all machines, in the order of their ids. All arguments must outlive the process.
  LevelChecker(const Server& self, const std::vector<std::unique_ptr<Server>>& servers, const Surroundings& around)
      : self_(self), servers_(servers), around_(around) {}

  // Call it with each output of the node.
  void on_output(const node::Output& output);

 private:
  void check_raise(std::uint32_t level) const;
  [[nodiscard]] bool is_connected_and_holds(NodeId id) const;

  const Server& self_;
  const std::vector<std::unique_ptr<Server>>& servers_;
  Surroundings around_;
  // The incarnations of the members that were holding the level when they were last connected to this process.
  std::map<NodeId, std::uint64_t> known_holders_;
};

}  // namespace quorate::sim
