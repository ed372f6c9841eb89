#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "replicated_log/node/common/pump.hpp"
#include "simulation/sim/cluster/surroundings.hpp"

namespace quorate::sim {

class Server;

// Checks that one process, as the leader, raises the feature level past no member that holds it. A member may
// go back at any time, so the leader answers only for what it can know.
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
