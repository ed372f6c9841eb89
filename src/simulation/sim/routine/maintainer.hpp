#pragma once

// Does the routine tasks that keep the members as they are. No task loses data, and each ends with all members started.

#include <cstdint>

#include "simulation/sim/routine/fleet.hpp"
#include "simulation/sim/routine/operator_session.hpp"
#include "simulation/sim/routine/routine_checker.hpp"

namespace quorate::sim {

// Each Maintainer carries out one task.
class Maintainer {
 public:
  // `session` is null in the program `registers`.
  Maintainer(Fleet& fleet, RoutineChecker& checker, OperatorSession* session, Prng& prng)
      : fleet_(fleet), checker_(checker), session_(session), prng_(prng), layout_(fleet.layout()) {}

  void grow_old();
  void move_disks();
  void restart_all();
  void outage();
  void mistype();
  void revoke();
  void rehearse();
  void run_low();

 private:
  enum class Move : std::uint8_t { none, to_new_disk, back };

  [[nodiscard]] NodeId draw_absentee();
  [[nodiscard]] MachineSet all_but(NodeId id) const;
  void restart_at_once(const MachineSet& servers, Move move = Move::none);
  void move_back(const MachineSet& moved);
  void move_beside(NodeId absent, const MachineSet& moved);
  void exhaust_counter(std::int64_t end);

  Fleet& fleet_;
  RoutineChecker& checker_;
  OperatorSession* session_;
  Prng& prng_;
  const Layout layout_;
};

}  // namespace quorate::sim
