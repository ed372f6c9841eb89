#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/liveness/lasting_faults.hpp"
#include "simulation/sim/liveness/yardstick.hpp"
#include "simulation/sim/nemesis/nemesis.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

// LivenessTrial checks that a quorum goes on by itself (I-407). After the phase with faults it chooses a *core* of
// sound servers, heals only those, and keeps all others faulty. A new client of each server in the core must then
// complete a write in time.
class LivenessTrial {
 public:
  using Servers = std::vector<std::unique_ptr<Server>>;
  // Runs the world's next event, unless the event is after the given time or a rule is violated. Returns whether an
  // event ran.
  using Step = std::function<bool(MonoTime)>;

  LivenessTrial(const Surroundings& around, const Servers& servers, Nemesis& nemesis, Workload& workload, Prng prng,
                Step step);

  // The caller has to heal the cluster afterwards.
  void run();
  void add_to(Report& report) const;

 private:
  enum class Outcome : std::uint8_t { served, not_due, failed };

  void run_while(std::int64_t limit_us, const std::function<bool()>& condition);
  void begin_change();
  void cut_power();
  [[nodiscard]] std::optional<MachineSet> draw_core();
  [[nodiscard]] Outcome await_writes(MachineSet& served);
  [[nodiscard]] bool is_core_healed() const;
  [[nodiscard]] bool is_served(const MachineSet& served) const;
  void accuse(const MachineSet& served, std::int64_t bound_us);
  void note_core();

  Surroundings around_;
  const Servers& servers_;
  Nemesis& nemesis_;
  Workload& workload_;
  Prng prng_;
  Step step_;
  Yardstick yardstick_{around_, servers_};
  LastingFaults faults_;
  MachineSet core_;
  MonoTime drained_{};  // When the last message that the earlier faults have delayed arrives.
  // The servers whose clients have completed a write, in each round. A reply may come after the trial.
  std::array<MachineSet, 2> served_{};
  // What this run has tried (I-505).
  struct Tried {
    bool core = false;
    bool observer = false;
    bool groups = false;
    bool open_change = false;
    bool leader_outside = false;
  };
  Tried tried_;
};

}  // namespace quorate::sim
