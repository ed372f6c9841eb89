#pragma once

// All that can befall founders (R-118, R-119, PAXOS-11): a plan's faults, each at its time, and between them what
// happens in the best of worlds too, by chance: messages arrive, writes end, time passes, operators start what is down.

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <vector>

#include "base/prng.hpp"
#include "paxos/founding_world.hpp"
#include "sim/cluster/trace.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::sim {

class FoundingStorm {
 public:
  // Draws how busy everybody is. Keeps references.
  FoundingStorm(paxos::FoundingWorld& world, const Plan& plan, Trace& trace);

  // The next event, or a few at once; before it the faults whose time has come.
  void step();
  // How often each kind of fault has struck.
  [[nodiscard]] const std::map<Fault::Kind, std::uint64_t>& counts() const { return counts_; }

 private:
  void begin_faults();
  void end_faults();
  void strike(const Fault& fault);
  void deliver_any();
  void start_any();
  // Whether a fault of one of these kinds holds this server.
  [[nodiscard]] bool is_held(NodeId id, std::initializer_list<Fault::Kind> by) const;
  // Of the newest fault of this kind that is not over.
  [[nodiscard]] std::uint64_t amount_of(Fault::Kind kind) const;
  [[nodiscard]] NodeId chosen(NodeId id) const;

  paxos::FoundingWorld& world_;
  Trace& trace_;
  Prng prng_;
  std::uint64_t deliveries_, writes_, ticks_, admissions_, starts_;  // In a thousand.
  std::vector<Fault> faults_;
  std::size_t next_ = 0;
  std::vector<Fault> lasting_;  // As they struck.
  std::size_t late_ = 0;        // So many packets, the oldest, are overtaken by all the others.
  std::map<Fault::Kind, std::uint64_t> counts_{
      {Fault::Kind::loss, 0},    {Fault::Kind::repeat, 0},    {Fault::Kind::reorder, 0},
      {Fault::Kind::isolate, 0}, {Fault::Kind::kill, 0},      {Fault::Kind::wipe, 0},
      {Fault::Kind::found, 0},   {Fault::Kind::overtaken, 0}, {Fault::Kind::restore, 0},
  };
};

}  // namespace quorate::sim
