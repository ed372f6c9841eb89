#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "simulation/sim/cluster/deployment.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/nemesis/nemesis.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

// LastingFaults keeps all servers faulty except for a chosen quorum, the core (F-003). A fault that heals can hide a
// deadlock, because the next restart or reconnection frees the cluster.
class LastingFaults {
 public:
  using Servers = std::vector<std::unique_ptr<Server>>;

  LastingFaults(const Surroundings& around, const Servers& servers, Nemesis& nemesis, Prng prng)
      : around_(around), servers_(servers), nemesis_(nemesis), prng_(prng) {}

  // Draws a fault for each server that is not in `core`. The nemesis must have healed its own faults.
  void begin(const MachineSet& core);
  // Stops renewing the faults. The faults that are in effect end with the next Nemesis::heal().
  void end() { has_ended_ = true; }
  [[nodiscard]] bool has_rehearsal() const { return has_rehearsal_; }
  [[nodiscard]] bool has_little_space() const { return has_little_space_; }

 private:
  enum class Fate : std::uint8_t { dead, slow, far, deaf, mute, half_connected, erratic };
  static constexpr std::uint64_t fates = 7;

  void impose(Fate fate, Server& server);
  void harass(Server& server);
  void tempt_guards(const MachineSet& core);

  Surroundings around_;
  const Servers& servers_;
  Nemesis& nemesis_;
  Prng prng_;
  bool has_ended_ = false;
  bool has_rehearsal_ = false;
  bool has_little_space_ = false;
};

}  // namespace quorate::sim
