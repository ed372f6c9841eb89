#pragma once

// Checks what must hold after each routine task (I-411 to I-416). The expectations depend only on what the operator has
// done, and never on the reason that a server gives for waiting. These rules therefore have no exceptions.

#include <cstdint>
#include <string>

#include "simulation/sim/routine/fleet.hpp"

namespace quorate::sim {

class RoutineChecker {
 public:
  explicit RoutineChecker(Fleet& fleet) : fleet_(fleet), judges_(fleet.around().judges) {}

  // Waits until a new write has reached these servers and they take clients. Returns false if that takes longer than
  // the given number of election timeouts.
  bool serves_within(std::int64_t timeouts, const MachineSet& servers);
  // Requires that these servers serve within the time that I-411 allows.
  void expect_service(const MachineSet& servers);
  // Requires that the cluster has exactly the members of `layout`, and that all of them serve.
  void expect_members(const Layout& layout);
  // Makes all checks, at the end of a task.
  void expect_health();

 private:
  [[nodiscard]] bool has_members(const Layout& layout) const;
  [[nodiscard]] std::string describe_servers() const;
  void check_resyncs();
  void check_history(NodeId id);
  void check_lease();
  [[nodiscard]] std::string ask_doctor();
  void check_doctor();

  Fleet& fleet_;
  Judges& judges_;
};

}  // namespace quorate::sim
