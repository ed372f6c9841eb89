#pragma once

// FoundingStorm drives the fault phase of a simulated bootstrap (R-118, R-119, PAXOS-11). It injects the plan's faults
// at their times. In between it draws normal events at random: message deliveries, completed writes, clock ticks and
// restarts of stopped servers.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <vector>

#include "replicated_log/paxos/founding_world.hpp"
#include "simulation/sim/cluster/trace.hpp"
#include "simulation/sim/plan/faults.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

class FoundingStorm {
 public:
  // Chooses a random rate for each kind of event. `world` and `trace` must outlive this object.
  FoundingStorm(paxos::FoundingWorld& world, const Plan& plan, Trace& trace);

  // Injects the faults that are due, and then executes one random event or a small burst of them.
  void step();
  // How often each kind of fault has struck.
  [[nodiscard]] const std::map<Fault::Kind, std::uint64_t>& counts() const { return counts_; }

 private:
  void begin_faults();
  void end_faults();
  void strike(const Fault& fault);
  void deliver_any();
  void start_any();
  // Returns whether a fault of one of these kinds is active on this server.
  [[nodiscard]] bool is_held(NodeId id, std::initializer_list<Fault::Kind> by) const;
  // Returns the `amount` of the newest active fault of this kind, or 0 if there is none.
  [[nodiscard]] std::uint64_t amount_of(Fault::Kind kind) const;
  [[nodiscard]] NodeId chosen(NodeId id) const;

  paxos::FoundingWorld& world_;
  Trace& trace_;
  Prng prng_;
  std::uint64_t deliveries_, writes_, ticks_, admissions_, starts_;  // Probabilities per step, in thousandths.
  std::vector<Fault> faults_;
  std::size_t next_ = 0;
  std::vector<Fault> lasting_;  // The active faults, in the order of their injection.
  std::size_t late_ = 0;        // This many of the oldest packets are held back, so that newer ones overtake them.
  std::map<Fault::Kind, std::uint64_t> counts_{
      {Fault::Kind::loss, 0},    {Fault::Kind::repeat, 0},    {Fault::Kind::reorder, 0},
      {Fault::Kind::isolate, 0}, {Fault::Kind::kill, 0},      {Fault::Kind::wipe, 0},
      {Fault::Kind::found, 0},   {Fault::Kind::overtaken, 0}, {Fault::Kind::restore, 0},
  };
};

}  // namespace quorate::sim
