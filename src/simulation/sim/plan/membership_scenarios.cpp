#include "simulation/sim/plan/membership_scenarios.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "replicated_log/formats/feature_level.hpp"

namespace quorate::sim {
namespace {

void draw_file_edits(Prng& prng, Plan& plan) {
  plan.knobs.scenario = Scenario::files;
  std::erase_if(plan.faults, [](const Fault& fault) {
    return fault.kind >= Fault::Kind::members && fault.kind <= Fault::Kind::lose_joiner;
  });
  constexpr std::int64_t gap_max_us = 6'000'000;
  for (std::int64_t at = prng.between(0, gap_max_us); at < plan.safety_us; at += prng.between(1, gap_max_us)) {
    plan.faults.push_back(Fault{.kind = prng.chance(1, 5) ? Fault::Kind::roll_empty : Fault::Kind::edit_files,
                                .at_us = at,
                                .for_us = prng.between(100'000, 3'000'000),
                                .amount = prng.between(0, 1'000'000)});
  }
}

// Adds a copy of `fault` for each server, with a random start up to `at_us` and a random duration up to `for_us`.
void draw_for_each_server(Prng& prng, Plan& plan, const Fault& fault) {
  for (std::uint32_t id = 1; id <= plan.knobs.servers; ++id) {
    plan.faults.push_back(Fault{.kind = fault.kind,
                                .at_us = prng.between(0, fault.at_us),
                                .for_us = prng.between(0, fault.for_us),
                                .server = NodeId{id},
                                .amount = fault.amount});
  }
}

// Fills a server's disk so that the server disconnects its clients. That happens only after it has applied writes for
// several seconds without space for a new log segment. So the disk is filled before a second segment exists, and the
// first segment is made large enough to last that long.
void draw_full_disk(Prng& prng, Plan& plan) {
  plan.knobs.segment_bytes = 1U << 20;
  plan.knobs.requests_per_second = 15;
  plan.faults.push_back(Fault{.kind = Fault::Kind::full_disk,
                              .for_us = prng.between(10'000'000, 20'000'000),
                              .server = NodeId{1 + static_cast<std::uint32_t>(prng.below(plan.knobs.servers))},
                              .amount = 20'000});
}

// F-207: upgrades the servers one at a time, in any order. In half of the runs one of them goes back, at the latest
// just after the last upgrade, and is upgraded again at the end. In an eighth, one server is never upgraded.
void draw_upgrade(Prng& prng, Plan& plan) {
  Knobs& knobs = plan.knobs;
  knobs.scenario = Scenario::upgrade;
  // A pin below the base level keeps a new cluster at level 1.
  knobs.held_level =
      static_cast<std::uint32_t>(prng.between(formats::base_feature_level, formats::known_feature_level())) - 1;
  std::vector<Fault> steps;
  for (std::uint32_t id = 1; id <= knobs.servers + knobs.learners; ++id) {
    steps.insert(steps.begin() + prng.between(0, std::ssize(steps)),
                 {.kind = Fault::Kind::upgrade, .server = NodeId{id}});
  }
  if (prng.chance(1, 2)) {
    const std::int64_t position = prng.between(0, std::ssize(steps) - 1);
    const Fault again = steps[static_cast<std::size_t>(position)];
    steps.insert(steps.begin() + prng.between(position + 1, std::ssize(steps)),
                 {.kind = Fault::Kind::upgrade, .server = again.server, .amount = 1});
    steps.push_back(again);
  }
  if (prng.chance(1, 8)) {
    steps.pop_back();
  }
  // The last slot has no step, so that the level can rise while the other faults still strike.
  const std::int64_t slot_us = plan.safety_us / (std::ssize(steps) + 1);
  for (std::int64_t begin_us = 0; Fault & step : steps) {
    step.at_us = begin_us + prng.between(0, slot_us / 2);
    step.for_us = prng.between(0, std::min<std::int64_t>(slot_us / 2, 3'000'000));
    plan.faults.push_back(step);
    begin_us += slot_us;
  }
}

void draw_added_scenario(Plan& plan, bool may_upgrade) {
  Prng prng(plan.seed * 2 + 23'000'000'001);
  switch (prng.below(8)) {
    case 0:
      plan.knobs.spares = 2;
      return draw_file_edits(prng, plan);
    case 1:
      return draw_for_each_server(prng, plan, {.kind = Fault::Kind::relocate, .at_us = plan.safety_us - 1});
    case 2:  // The servers appear one by one, so that the sole voter has to wait.
      plan.knobs.scenario = Scenario::imported;
      return draw_for_each_server(prng, plan, {.kind = Fault::Kind::kill, .for_us = plan.safety_us / 2});
    case 3:
    case 4:
      if (may_upgrade) {
        return draw_upgrade(prng, plan);
      }
      [[fallthrough]];
    default:
      if (plan.profile == "network" && prng.chance(1, 2)) {
        draw_full_disk(prng, plan);
      }
  }
}

// Makes some runs begin with the bootstrap protocol, with servers that come up one by one. Runs with learners or a
// nonzero `first_term` are left out, because the bootstrap protocol supports neither.
void draw_bootstrap(Plan& plan) {
  constexpr std::array<std::string_view, 4> without{"calm", "episodes", "scenes", "leases"};
  Prng prng(plan.seed * 2 + 29'000'000'001);
  Knobs& knobs = plan.knobs;
  if (knobs.scenario != Scenario::none || knobs.spares + knobs.learners > 0 || knobs.servers < 2 ||
      raw(knobs.first_term) != 0 || std::ranges::count(without, plan.profile) > 0 || !prng.chance(1, 4)) {
    return;
  }
  knobs.scenario = plan.program == ProgramKind::replica && prng.chance(1, 2) ? Scenario::restored : Scenario::bootstrap;
  draw_for_each_server(prng, plan, {.kind = Fault::Kind::power, .at_us = 1'500'000, .for_us = 2'000'000});
}

}  // namespace

void draw_membership_scenario(Plan& plan, bool may_upgrade) {
  constexpr std::array<std::string_view, 6> hosts{"network", "partitions", "crashes", "power", "disks", "clocks"};
  if (plan.program != ProgramKind::replica) {
    return draw_bootstrap(plan);
  }
  if (std::ranges::find(hosts, plan.profile) != hosts.end()) {
    draw_added_scenario(plan, may_upgrade);
  } else if (plan.knobs.spares > 0 && plan.profile != "scenes") {
    Prng prng(plan.seed * 2 + 19'000'000'001);
    if (prng.chance(1, 3)) {
      draw_file_edits(prng, plan);
    } else {
      plan.knobs.allows_single_voter = prng.chance(1, 2);
    }
  }
  draw_bootstrap(plan);
}

}  // namespace quorate::sim
