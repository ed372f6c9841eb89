#pragma once

// Random faults, limited to the kinds that the protocol claims to survive. Each seed first picks some of those kinds
// and their strength (swarm testing), because a run with every fault at once makes too little progress to reach deep
// bugs. Faults are scenario commands, so the story and the trace show them like a user's.

#include <cstdint>
#include <string>
#include <vector>

#include "simulation/lab/framework/simulation.hpp"
#include "support/base/prng.hpp"

namespace quorate::lab {

class Nemesis {
 public:
  explicit Nemesis(Simulation& simulation);

  void start();
  // Stops injecting faults. Those in effect remain until the `recover` command.
  void stop();
  [[nodiscard]] bool is_running() const { return is_running_; }

 private:
  enum class Kind : std::uint8_t { crash, partition, isolation, cut, pause, clock_jump, slow_disk, own };

  void choose_kinds();
  void schedule_next();
  void inject(Kind kind);
  void partition(Id alone);
  void crash_around_write(Id id, Time until_durable);
  [[nodiscard]] Id pick_victim();
  [[nodiscard]] Time pick_length();
  void run(const std::string& command);
  // Runs the command after `delay`, unless stop() is called first.
  void run_later(Time delay, std::string command);

  Simulation& simulation_;
  Prng random_;
  std::uint64_t round_ = 0;  // Changes with every start and stop.
  bool is_running_ = false;
  std::vector<Kind> kinds_;
  std::vector<Id> victims_;
  Time interval_ = 0;
  std::uint64_t write_crashes_per_thousand_ = 0;
};

}  // namespace quorate::lab
