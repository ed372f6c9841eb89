#include "simulation/sim/plan/restores.hpp"

#include <cstdint>

#include "support/base/prng.hpp"

namespace quorate::sim {

void draw_restores(Plan& plan) {
  constexpr std::int64_t second_us = 1'000'000;
  Prng prng(plan.seed * 2 + 11'000'000'001);
  if (!prng.chance(1, 4)) {
    return;
  }
  const std::int64_t backups = prng.chance(1, 4) ? 2 : 1;
  const auto restore = [&](NodeId server, std::int64_t at_us) {
    plan.faults.push_back(
        Fault{.kind = Fault::Kind::restore, .at_us = at_us, .server = server, .amount = prng.between(1, backups)});
  };
  const auto any_server = [&] { return NodeId{1 + prng.below(plan.knobs.servers)}; };
  if (prng.chance(1, 2)) {
    std::erase_if(plan.faults, [](const Fault& fault) {
      return fault.kind == Fault::Kind::wipe || fault.kind == Fault::Kind::found;
    });
  } else {
    const std::int64_t gap_us = (2 * second_us) << prng.below(5);
    for (std::int64_t at = prng.between(1, gap_us); at < plan.safety_us; at += prng.between(1, gap_us)) {
      restore(any_server(), at);
    }
    if (prng.chance(1, 2)) {  // An operator forces a restored server to bootstrap while its peers are unreachable.
      const NodeId server = any_server();
      const std::int64_t at = prng.between(1, plan.safety_us);
      restore(server, at - 1);
      plan.faults.push_back(
          Fault{.kind = Fault::Kind::isolate, .at_us = at, .for_us = 2 * second_us, .server = server});
      plan.faults.push_back(Fault{.kind = Fault::Kind::found, .at_us = at, .server = server});
    }
  }
  const bool is_on_all = prng.chance(1, 2);
  const NodeId certain = any_server();
  for (std::uint64_t id = 1; id <= plan.knobs.servers; ++id) {
    if (is_on_all || NodeId{id} == certain || prng.chance(1, 3)) {
      restore(NodeId{id}, 0);
    }
    if (prng.chance(1, 2)) {  // Isolate the server at first, as if its name did not resolve yet.
      plan.faults.push_back(
          Fault{.kind = Fault::Kind::isolate, .for_us = prng.between(0, 8 * second_us), .server = NodeId{id}});
    }
  }
}

void draw_lock_hold(Plan& plan) {
  Prng prng(plan.seed * 2 + 445'000'000'001);
  Knobs& knobs = plan.knobs;
  if (plan.program == ProgramKind::replica &&
      (knobs.scenario == Scenario::restored || (knobs.is_routine && prng.chance(1, 4)))) {
    knobs.lock_hold_ms = static_cast<std::int32_t>(prng.between(2'000, 20'000));
  }
}

}  // namespace quorate::sim
