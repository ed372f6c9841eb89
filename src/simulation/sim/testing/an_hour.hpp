#pragma once

// RAFT-13: heartbeats have to come well within an election timeout, and messages to take far less. What becomes of
// leadership where that does not hold.

#include <cstdint>

#include "simulation/sim/world.hpp"

namespace quorate::sim {

struct TimingRatios {  // In hundredths of the shortest election timeout.
  std::int64_t heartbeat = 10;
  std::int64_t delay = 0;  // A message takes up to so long.
};

// How often somebody is elected in so many simulated minutes of three servers to which nothing else happens.
inline std::uint64_t elections_in(std::int64_t minutes, const TimingRatios& ratios) {
  Plan plan = make_plan(1, PlanOptions{.profile = "calm", .servers = 3, .seconds = 60 * minutes});
  plan.knobs.requests_per_second = 1;
  const std::int64_t election_us = plan.knobs.timing.election_us;
  plan.knobs.timing.heartbeat_us = election_us * ratios.heartbeat / 100;
  if (ratios.delay > 0) {
    plan.knobs.is_calm = false;  // Its judges would end the run at the first late answer.
    plan.faults = {
        Fault{.kind = Fault::Kind::delay, .for_us = plan.safety_us, .amount = election_us * ratios.delay / 100}};
  }
  return run(plan).leaders_before_healing;
}

}  // namespace quorate::sim
