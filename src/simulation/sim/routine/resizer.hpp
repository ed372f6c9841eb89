#pragma once

// Changes the members in the ways that docs/membership.md describes: by edited files and restarts, by reloaded server
// lines, and by reconfig. Steps that the manual allows in any order are taken in a random order.

#include "simulation/sim/routine/fleet.hpp"
#include "simulation/sim/routine/operator_session.hpp"
#include "simulation/sim/routine/routine_checker.hpp"

namespace quorate::sim {

// Each Resizer carries out one change.
class Resizer {
 public:
  // `session` is null in the program `registers`.
  Resizer(Fleet& fleet, RoutineChecker& checker, OperatorSession* session, Prng& prng)
      : fleet_(fleet), checker_(checker), session_(session), prng_(prng), before_(fleet.layout()), after_(before_) {}

  // Adds up to two members, and removes a minority of the voters or some observers.
  void resize();
  // Replaces all voters by three new machines. The old machines are switched off without a further edit of their files.
  void rehost();

 private:
  void add(NodeId id, bool is_observer);
  void remove(NodeId id);
  [[nodiscard]] Fleet::Ids unused_machines();
  [[nodiscard]] NodeId draw_forgotten();
  void start_new(NodeId id, const Layout& file);
  void switch_off(NodeId id);
  void serve_with_forgotten_file(NodeId forgotten);

  void by_restarts();
  void by_restarts_in_two_rounds();
  void by_reloading();
  void by_reconfig();
  void request_change();

  Fleet& fleet_;
  RoutineChecker& checker_;
  OperatorSession* session_;
  Prng& prng_;
  const Layout before_;
  Layout after_;
  MachineSet added_;
  MachineSet removed_;
  MachineSet kept_ = before_.members;
};

}  // namespace quorate::sim
