#pragma once

// RAFT-13: heartbeats have to come well within an election timeout, and messages to take far less. What becomes of
// leadership where that does not hold.

#include <cstdint>
#include <string_view>

#include "sim/world.hpp"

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
  std::uint64_t elections = 0;
  bool is_over = false;
  (void)run(plan, [&](std::string_view line) {
    is_over = is_over || line.find(R"("event":"heal")") != std::string_view::npos;
    const bool is_election = line.contains(R"("event":"role")") && line.contains(R"("role":"leader")");
    elections += !is_over && is_election ? 1U : 0U;
  });
  return elections;
}

}  // namespace quorate::sim
