#include "simulation/sim/plan/faults.hpp"

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <tuple>

#include "simulation/sim/plan/membership_scenarios.hpp"
#include "simulation/sim/plan/quorum_scenarios.hpp"
#include "simulation/sim/plan/restores.hpp"
#include "simulation/sim/plan/routine_tasks.hpp"
#include "simulation/sim/plan/scenes.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

using Kind = Fault::Kind;

constexpr std::int64_t ms = 1000;
constexpr std::int64_t second = 1'000'000;

// The frequency of one kind of fault, and the ranges of its duration and amount.
struct Rate {
  Kind kind{};
  std::int64_t every_us = 0;  // The mean interval between two faults.
  std::int64_t for_min_us = 0;
  std::int64_t for_max_us = 0;
  std::int64_t amount_min = 0;
  std::int64_t amount_max = 0;
};

constexpr std::array network_rates{
    Rate{Kind::loss, 8 * second, second, 10 * second, 10, 300},
    Rate{Kind::vanish, 12 * second, second, 10 * second, 10, 300},
    Rate{Kind::delay, 10 * second, second, 10 * second, 5 * ms, 100 * ms},
    Rate{Kind::tail, 15 * second, second, 10 * second, 200 * ms, 3 * second},
    Rate{Kind::repeat, 12 * second, second, 15 * second, 50, 500},
    Rate{Kind::reorder, 12 * second, second, 15 * second, 0, 0},
    Rate{Kind::lag, 12 * second, second, 10 * second, 5 * ms, 400 * ms},
    Rate{Kind::garble, 12 * second, second, 10 * second, 5, 200},
    Rate{Kind::narrow, 15 * second, second, 10 * second, ms, 30 * ms},
    Rate{Kind::poor_road, 12 * second, second, 10 * second, 50, 300},
    Rate{Kind::gaps, 15 * second, second, 10 * second, 10 * ms, 500 * ms},
    Rate{Kind::long_road, 12 * second, second, 10 * second, 5 * ms, 100 * ms},
    Rate{Kind::stray, 15 * second, 100 * ms, 5 * second, 5, 200},
    Rate{Kind::late_word, 20 * second, 100 * ms, 3 * second, 100 * ms, 5 * second},
    Rate{Kind::late_mail, 20 * second, 100 * ms, 3 * second, 100 * ms, 5 * second},
};
constexpr std::array partition_rates{
    Rate{Kind::isolate, 8 * second, 200 * ms, 8 * second, 0, 0},
    Rate{Kind::split, 8 * second, 200 * ms, 8 * second, 0, 0},
    Rate{Kind::bridge, 20 * second, second, 8 * second, 0, 0},
    Rate{Kind::ring, 25 * second, second, 8 * second, 0, 0},
    Rate{Kind::star, 25 * second, second, 8 * second, 0, 0},
    Rate{Kind::deaf, 12 * second, 200 * ms, 6 * second, 0, 0},
    Rate{Kind::mute, 12 * second, 200 * ms, 6 * second, 0, 0},
    Rate{Kind::flap, 20 * second, 2 * second, 10 * second, 100 * ms, 10 * second},
    Rate{Kind::half_open, 12 * second, 200 * ms, 8 * second, 0, 0},
    Rate{Kind::thin, 30 * second, second, 9 * second, 0, 0},
    Rate{Kind::nameless, 30 * second, second, 5 * second, 0, 0},
    Rate{Kind::slow_names, 30 * second, second, 10 * second, 100 * ms, 5 * second},
    Rate{Kind::moved, 30 * second, 0, 0, 10 * ms, 5 * second},
};
constexpr std::array crash_rates{
    Rate{Kind::kill, 4 * second, 10 * ms, 6 * second, 0, 0},
    Rate{Kind::pause, 8 * second, 100 * ms, 10 * second, 0, 0},
    Rate{Kind::storm, 25 * second, 2 * second, 8 * second, 100 * ms, 2 * second},
    Rate{Kind::transfer, 10 * second, 0, 0, 0, 0},
    Rate{Kind::snapshot, 5 * second, 0, 0, 0, 0},
    Rate{Kind::starve, 15 * second, second, 10 * second, 5 * ms, 600 * ms},
    Rate{Kind::crowded, 20 * second, 100 * ms, 8 * second, 0, 0},
    Rate{Kind::upgrade, 12 * second, 10 * ms, second, 0, 0},
    Rate{Kind::pause, 90 * second, 10 * second, 60 * second, 0, 0},
    Rate{Kind::uneven, 25 * second, second, 10 * second, 10, 100},
    Rate{Kind::uneven, 40 * second, second, 10 * second, 100, 1000},
    Rate{Kind::copy, 20 * second, 10 * ms, second, 0, 0},
};
constexpr std::array power_rates{
    Rate{Kind::power, 4 * second, 10 * ms, 6 * second, 0, 0},
    Rate{Kind::power_all, 12 * second, 10 * ms, 4 * second, 0, 0},
    Rate{Kind::snapshot, 5 * second, 0, 0, 0, 0},
};
constexpr std::array disk_rates{
    Rate{Kind::slow_disk, 8 * second, second, 10 * second, 5 * ms, 4 * second},
    Rate{Kind::bad_disk, 10 * second, 10 * ms, 3 * second, 1, 20},
    Rate{Kind::full_disk, 15 * second, second, 8 * second, 20'000, 20'000},
    Rate{Kind::power, 12 * second, 10 * ms, 3 * second, 0, 0},
    Rate{Kind::snapshot, 5 * second, 0, 0, 0, 0},
    Rate{Kind::read_only, 15 * second, 100 * ms, 8 * second, 0, 0},
    Rate{Kind::slow_disk, 40 * second, 10 * ms, 500 * ms, 8 * second, 25 * second},
    Rate{Kind::hung_disk, 40 * second, second, 60 * second, 0, 0},
    Rate{Kind::dead_disk, 40 * second, second, 60 * second, 0, 0},
};
constexpr std::array rot_rates{
    Rate{Kind::rot, 10 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::wipe, 15 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::power, 15 * second, 10 * ms, 3 * second, 0, 0},
    Rate{Kind::snapshot, 4 * second, 0, 0, 0, 0},
    Rate{Kind::unreadable, 15 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::misplace, 15 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::unlink, 20 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::stale, 10 * second, 100 * ms, 3 * second, 50 * ms, 5 * second},
    Rate{Kind::zeros, 10 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::scatter, 15 * second, 100 * ms, 8 * second, 0, 0},
    Rate{Kind::isolate, 15 * second, second, 8 * second, 0, 0},
    Rate{Kind::flip, 40 * second, 0, 0, 0, 1},
};
constexpr std::array clock_rates{
    Rate{Kind::wall_jump, 5 * second, 0, 0, -1'000'000'000, 1'000'000'000},
    Rate{Kind::drift, 6 * second, 2 * second, 20 * second, -200'000, 200'000},
    Rate{Kind::pause, 8 * second, 100 * ms, 10 * second, 0, 0},
    Rate{Kind::isolate, 15 * second, 200 * ms, 4 * second, 0, 0},
    Rate{Kind::freeze, 10 * second, 100 * ms, 10 * second, 0, 0},
    Rate{Kind::strobe, 15 * second, second, 8 * second, 1, 1'000'000},
    Rate{Kind::wall_jump, 30 * second, 0, 0, -1'500'000'000'000, 3'000'000'000'000},  // F-405: years 1976 to 2118.
};
constexpr std::array member_rates{
    Rate{Kind::members, 5 * second, 0, 0, 0, 1'000'000},
    Rate{Kind::transfer, 9 * second, 0, 0, 0, 0},
    Rate{Kind::snapshot, 6 * second, 0, 0, 0, 0},
    Rate{Kind::lose_joiner, 4 * second, 10 * ms, 2 * second, 0, 0},
    Rate{Kind::rivals, 15 * second, 0, 0, 0, 1'000'000},
    Rate{Kind::amid_change, 9 * second, 100 * ms, 5 * second, 0, 1'000'000},
    Rate{Kind::insist, 15 * second, second, 5 * second, 0, 1'000'000},
    Rate{Kind::twin, 20 * second, second, 30 * second, 0, 0},
};

// The faults that leases must tolerate. A leader is cut off or paused while its clients keep reading. A voter that
// reaches both the leader and a candidate is paused or restarted.
constexpr std::array lease_rates{
    Rate{Kind::drift, 2 * second, 2 * second, 20 * second, -10'000, 10'000},  // Within the leases' drift bound.
    Rate{Kind::pause, 3 * second, 100 * ms, 3 * second, 0, 0},
    Rate{Kind::isolate, 4 * second, 200 * ms, 4 * second, 0, 0},
    Rate{Kind::bridge, 6 * second, second, 8 * second, 0, 0},
    Rate{Kind::deaf, 10 * second, 200 * ms, 4 * second, 0, 0},
    Rate{Kind::kill, 5 * second, 10 * ms, second, 0, 0},
    Rate{Kind::storm, 20 * second, 2 * second, 8 * second, 100 * ms, 2 * second},
    Rate{Kind::transfer, 5 * second, 0, 0, 0, 0},
    Rate{Kind::tail, 20 * second, second, 10 * second, 200 * ms, 3 * second},
    Rate{Kind::wall_jump, 20 * second, 0, 0, -1'000'000'000, 1'000'000'000},
};

// The faults of the bootstrap program. Each run scales their intervals by a random factor.
constexpr std::array founding_rates{
    Rate{Kind::kill, 250 * ms, 0, second, 0, 3},  // The amount is how many pending writes reach the disk.
    Rate{Kind::wipe, 500 * ms, 0, 200 * ms, 0, 0},
    Rate{Kind::isolate, 500 * ms, 0, second, 0, 0},
    Rate{Kind::loss, 10 * second, second, 20 * second, 10, 300},
    Rate{Kind::repeat, 10 * second, second, 20 * second, 10, 300},
    Rate{Kind::reorder, 10 * second, second, 20 * second, 50, 300},
};

// A named group of faults. Most profiles consist of one or more such groups.
struct Class {
  std::string_view name;
  std::span<const Rate> rates;
};
const std::array classes{
    Class{"network", network_rates}, Class{"partitions", partition_rates}, Class{"crashes", crash_rates},
    Class{"power", power_rates},     Class{"disks", disk_rates},           Class{"rot", rot_rates},
    Class{"clocks", clock_rates},    Class{"members", member_rates},
};

unsigned machines_of(const Knobs& knobs) {
  return knobs.servers + knobs.learners + knobs.spares;
}

std::int64_t draw_amount(const Rate& rate, Prng& prng, unsigned machines) {
  const bool is_split = rate.kind == Kind::split && machines > 1;  // Neither side is empty.
  return is_split ? prng.between(1, (std::int64_t{1} << machines) - 2) : prng.between(rate.amount_min, rate.amount_max);
}

Fault draw_fault(const Rate& rate, std::int64_t at, Prng& prng, const Plan& plan) {
  return Fault{.kind = rate.kind,
               .at_us = at,
               .for_us = prng.between(rate.for_min_us, rate.for_max_us),
               // A third of the faults hit the leader.
               .server = prng.chance(1, 3)
                             ? NodeId{}
                             : NodeId{1 + static_cast<std::uint32_t>(prng.below(machines_of(plan.knobs)))},
               .amount = draw_amount(rate, prng, machines_of(plan.knobs))};
}

void draw_faults(std::span<const Rate> rates, std::int64_t rarity, Prng& prng, Plan& plan) {
  for (const Rate& rate : rates) {
    std::int64_t at = prng.between(0, 2 * rate.every_us * rarity);
    while (at < plan.safety_us) {
      plan.faults.push_back(draw_fault(rate, at, prng, plan));
      at += prng.between(1, 2 * rate.every_us * rarity);
    }
  }
}

// Draws faults that delay messages until a later bootstrap attempt (F-104), with a separate random generator.
void draw_late_words(Plan& plan) {
  constexpr std::array rates{Rate{Kind::overtaken, 500 * ms, 100 * ms, 3 * second, 0, 0}};
  Prng prng(plan.seed * 2 + 9'000'000'001);
  if (prng.chance(1, 3)) {
    draw_faults(rates, 1, prng, plan);
  }
}

// Draws the faults of the bootstrap program. In some runs the operator also forces one server to bootstrap. Half of the
// time that happens at the worst moment, when the server has lost its disk and is cut off.
void draw_founding(Prng& prng, Plan& plan) {
  plan.knobs.servers = plan.servers != 0 ? plan.servers : 1 + static_cast<unsigned>(prng.below(7));
  for (const Rate& rate : founding_rates) {
    if (prng.chance(3, 4)) {
      draw_faults({&rate, 1}, std::int64_t{1} << prng.below(5), prng, plan);
    }
  }
  if (prng.chance(1, 4)) {
    const std::int64_t at = prng.between(0, plan.safety_us);
    const NodeId server{1 + static_cast<std::uint32_t>(prng.below(plan.knobs.servers))};
    if (prng.chance(1, 2)) {
      plan.faults.push_back(Fault{.kind = Kind::wipe, .at_us = at, .server = server});
      plan.faults.push_back(Fault{.kind = Kind::isolate, .at_us = at, .for_us = second, .server = server});
    }
    plan.faults.push_back(Fault{.kind = Kind::found, .at_us = at, .server = server});
  }
  draw_late_words(plan);
  draw_restores(plan);
}

// I-403: draws faults of one server or link at a time. Each lasts up to six seconds, and six calm seconds follow.
void draw_episodes(Prng& prng, Plan& plan) {
  constexpr std::int64_t rest_us = 6 * second;
  std::vector<Rate> kinds;
  for (const std::span<const Rate> rates : {std::span<const Rate>(partition_rates), std::span<const Rate>(crash_rates),
                                            std::span<const Rate>(disk_rates), std::span<const Rate>(clock_rates)}) {
    std::ranges::copy_if(rates, std::back_inserter(kinds), [&plan](const Rate& rate) {
      constexpr std::array others{Kind::split,    Kind::ring,    Kind::star,    Kind::copy,
                                  Kind::transfer, Kind::upgrade, Kind::snapshot};
      const bool is_one_link = plan.knobs.servers == 3;  // With three servers, a bridge cuts only one link.
      return std::ranges::find(others, rate.kind) == others.end() && (rate.kind != Kind::bridge || is_one_link);
    });
  }
  std::ranges::copy_if(network_rates, std::back_inserter(kinds), [](const Rate& rate) {
    constexpr std::array one_link{Kind::poor_road, Kind::gaps, Kind::long_road};
    return std::ranges::find(one_link, rate.kind) != one_link.end();
  });
  for (std::int64_t at = rest_us; at < plan.safety_us;) {
    Fault fault = draw_fault(kinds[prng.below(kinds.size())], at, prng, plan);
    fault.for_us = std::min(fault.for_us, rest_us);
    plan.faults.push_back(fault);
    at += fault.for_us + rest_us + (fault.kind == Kind::slow_disk ? fault.amount : 0);  // Let a slow flush finish.
  }
}

unsigned draw_learners(std::uint64_t seed) {
  Prng prng(seed * 2 + 3'000'000'001);
  return prng.chance(1, 4) ? 1 + static_cast<unsigned>(prng.below(2)) : 0;
}

// Draws the clients and further settings of a `swarm` run, with a separate random generator (F-002).
void draw_company(std::uint64_t seed, Plan& plan) {
  Prng prng(seed * 2);
  Knobs& knobs = plan.knobs;
  knobs.clients = 1 + static_cast<unsigned>(prng.below(6));  // More writers would make histories too hard to check.
  knobs.reads_percent = 20 + static_cast<unsigned>(prng.below(75));
  knobs.mixes_priorities = seed % 4 == 0;
  draw_ahead_bound(seed, knobs.limits);
  if (plan.program == ProgramKind::registers) {
    draw_limits(seed, knobs.limits);
  }
  if (knobs.spares > 0) {
    return;
  }
  // some runs turn off pre-vote, check-quorum or stickiness at random. Runs with membership changes never do,
  // because removed servers could then disrupt the cluster forever (K-29).
  knobs.mixes_switches = !knobs.has_leases && prng.chance(1, 4);
}

void draw_leases(Prng& prng, Plan& plan) {
  draw_lease_knobs(prng, plan.knobs);
  draw_faults(lease_rates, 3, prng, plan);
  if (plan.knobs.spares > 0) {
    draw_faults(member_rates, 1, prng, plan);
  }
  draw_lease_scenes(prng, plan);
}

// Decides whether the run has membership changes, and how long removed servers keep running (F-504).
void draw_spares(Prng& prng, Plan& plan) {
  const bool has_changes = plan.profile == "members" || (plan.profile == "swarm" && prng.chance(1, 3)) ||
                           (plan.profile == "scenes" && prng.chance(1, 2)) ||
                           (plan.profile == "leases" && prng.chance(1, 3));
  plan.knobs.spares = has_changes ? 2 : 0;
  plan.knobs.removed_looks = plan.seed % 3 == 0 ? 1000 : plan.knobs.removed_looks;
}

// If the plan has power losses, sets the knobs that make them interrupt disk work.
void draw_records(Prng& prng, Plan& plan) {
  const bool loses_power = std::ranges::any_of(
      plan.faults, [](const Fault& fault) { return fault.kind == Kind::power || fault.kind == Kind::power_all; });
  plan.knobs.fatal_per_mille = loses_power ? 50 : 0;
  // Make records span several sectors, so that a power loss can tear them. Small records are atomic.
  if (loses_power && prng.chance(1, 2)) {
    plan.knobs.padding = 200 + prng.below(3000);
    plan.knobs.flush_max_us = std::max(plan.knobs.flush_max_us, 5 * ms);  // Crashes then hit more flushes.
  }
}

// in some runs, all servers but one are rolled back and forget committed entries. Returns true for such a run.
bool draw_relapse(Plan& plan, std::int64_t at) {
  Prng prng(plan.seed * 2 + 13'000'000'001);
  if (!prng.chance(1, 3) || plan.program != ProgramKind::registers || plan.knobs.servers < 3) {
    return false;
  }
  plan.knobs.snapshot_entries = 10 + prng.below(40);
  plan.knobs.segment_bytes = 16U << 10;
  plan.knobs.recycled_segments = 1;
  plan.faults.push_back(Fault{.kind = Kind::relapse,
                              .at_us = at,
                              .server = NodeId{1 + static_cast<std::uint32_t>(prng.below(plan.knobs.servers))},
                              .amount = prng.between(200 * ms, 2 * second)});
  return true;
}

// Draws power losses, and ends the run with a `ruin` or a `relapse` fault.
void draw_ruin(Prng& prng, Plan& plan) {
  draw_faults(power_rates, 1, prng, plan);
  const std::int64_t at = prng.between(plan.safety_us / 2, plan.safety_us);
  std::erase_if(plan.faults, [at](const Fault& fault) { return fault.at_us >= at; });
  if (draw_relapse(plan, at)) {
    return;
  }
  plan.faults.push_back(
      Fault{.kind = Kind::ruin, .at_us = at, .amount = prng.between(1, (std::int64_t{1} << plan.knobs.servers) - 1)});
}

// Draws `clone` faults. A separate random generator keeps the seed's other faults unchanged.
void draw_clones(Plan& plan) {
  constexpr std::array rates{Rate{Kind::clone, 20 * second, second, 10 * second, 0, 2}};
  Prng prng(plan.seed * 2 + 17'000'000'001);
  if (plan.profile == "members" || (plan.profile == "swarm" && prng.chance(1, 3))) {
    draw_faults(rates, 1, prng, plan);
  }
}

// Draws transient disk faults (F-313), with a separate random generator.
void draw_passing_faults(Plan& plan) {
  constexpr std::array rates{Rate{Kind::bad_call, 30 * second, 100 * ms, 3 * second, 0, 1200},
                             Rate{Kind::bad_reads, 12 * second, 100 * ms, 6 * second, 0, 1},
                             Rate{Kind::late_mount, 20 * second, 100 * ms, 6 * second, 0, 0}};
  Prng prng(plan.seed * 2 + 37'000'000'001);
  if (prng.chance(1, 3) && (plan.profile == "disks" || plan.profile == "rot" || plan.profile == "swarm")) {
    draw_faults(rates, 1, prng, plan);
  }
}

// Draws the settings and faults of a Raft cluster, according to the plan's profile.
void draw_cluster(Prng& prng, Plan& plan) {
  const bool is_swarm = plan.profile == "swarm";
  Knobs& knobs = plan.knobs;
  knobs.is_calm = plan.profile == "calm";
  if (plan.seed % 4 == 3) {
    knobs.timing.stall_us = 10 * second;  // The default syncLimit. Other runs use a shorter timeout.
  }
  knobs.servers = is_swarm ? 1 + static_cast<unsigned>(prng.below(7)) : prng.chance(1, 3) ? 5 : 3;
  knobs.servers = plan.servers != 0 ? plan.servers : knobs.servers;
  draw_spares(prng, plan);
  const bool has_changes = knobs.spares > 0;
  knobs.learners = is_swarm && !has_changes ? draw_learners(plan.seed) : 0;
  if (is_swarm) {
    draw_odd_knobs(prng, knobs);
    for (const Class& of : classes) {
      if (of.name != "members" ? prng.chance(1, 2) : has_changes) {
        draw_faults(of.rates, prng.between(1, 3), prng, plan);
      }
    }
    knobs.has_leases = prng.chance(1, 3);
    for (Fault& fault : plan.faults) {
      fault.amount /= knobs.has_leases && fault.kind == Kind::drift ? 20 : 1;  // Stay within the lease bound.
    }
  } else if (plan.profile == "leases") {
    draw_leases(prng, plan);
  } else if (plan.profile == "scenes") {
    draw_scenes(prng, plan);
  } else if (plan.profile == "ruin") {
    draw_ruin(prng, plan);
  } else if (plan.profile == "episodes") {
    draw_episodes(prng, plan);
  } else {
    for (const Class& of : classes) {
      if (of.name == plan.profile || (plan.profile == "members" && (of.name == "crashes" || of.name == "partitions"))) {
        draw_faults(of.rates, of.name == plan.profile ? 1 : 3, prng, plan);
      }
    }
  }
  draw_clones(plan);
  draw_passing_faults(plan);
  draw_loops(plan.seed, plan.program == ProgramKind::replica, knobs);
  draw_first_term(plan.seed, knobs);
  draw_nat(plan.seed, knobs);
  // The chance of a liveness trial is above one half, because calm runs have no trial, and damage leaves some other
  // runs without a sound quorum.
  knobs.heals_quorum_first = !knobs.is_calm && Prng(plan.seed * 2 + 407'000'000'001).chance(5, 8);
  if (plan.profile == "members" || plan.seed % 3 == 0) {
    knobs.snapshot_part_bytes = 40;  // Tiny chunks make transfers slow enough for newer snapshots to interrupt them.
  }
  if (is_swarm) {
    draw_company(plan.seed, plan);
  }
  if (plan.profile != "episodes") {  // That profile allows only one fault at a time.
    draw_records(prng, plan);
  }
}

// Seeds take the profiles in turn. The last profile, `routine`, is not in the rotation, because adding it would change
// the run of every seed that a test names. Instead, `routine` gets three of every four seeds of `calm`.
std::string_view profile_of(std::uint64_t seed, bool may_be_routine) {
  const std::size_t turns = profiles().size() - 1;
  const std::string_view name = profiles()[seed % turns].name;
  return name == "calm" && may_be_routine && seed / turns % 4 != 0 ? profiles().back().name : name;
}

}  // namespace

const std::vector<ProfileInfo>& profiles() {
  static const std::vector<ProfileInfo> list{
      {"calm", "no faults; the leader never changes"},
      {"network", "loss, delay, duplication, reordering, slow links, damaged frames"},
      {"partitions", "partitions of every shape: one-way, two-way, flapping, undetected"},
      {"crashes", "process crashes, pauses, starvation, restart loops, clean restarts, leadership transfers"},
      {"power", "power loss on one or all machines, which drops unflushed writes"},
      {"disks", "slow, failing, full and read-only disks"},
      {"rot", "damaged and deleted files, lost disks and flipped memory, while one good copy of each write remains"},
      {"ruin", "crashes, followed by damage to more disks than the cluster tolerates"},
      {"clocks", "drifting, jumping and stopped clocks, distant dates, pauses"},
      {"leases", "lease reads under bounded clock drift, pauses, partitions, restarts and transfers"},
      {"members", "servers that join and leave"},
      {"episodes", "one bad server or link at a time: each may cause at most one leader change"},
      {"swarm", "a random mix of faults, with 1 to 7 servers and unusual settings"},
      {"scenes", "fault combinations aimed at single rules: late responses, interrupted membership changes"},
      {"routine", "an operator moves directories, restarts and resizes; nothing may stop or resync"},
  };
  return list;
}

Plan make_plan(std::uint64_t seed, const PlanOptions& options) {
  Prng prng(seed * 2 + 1);
  Plan plan{.seed = seed,
            .profile = options.profile,
            .program = options.program,
            .knobs = {},
            .servers = options.servers,
            .safety_us = options.seconds * second,
            .steps_max = options.steps_max,
            .faults = {}};
  const bool is_cluster = options.program != ProgramKind::founding && options.program != ProgramKind::migration &&
                          options.program != ProgramKind::recovery;
  if (options.profile == "all") {
    plan.profile = profile_of(seed, is_cluster && options.may_be_routine);
  }
  ensure(options.servers <= 7, "a cluster has up to seven voters (R-414)");
  if (options.program == ProgramKind::founding) {
    draw_founding(prng, plan);
  } else if (is_cluster && plan.profile == "routine") {
    draw_routine(prng, plan);
  } else if (is_cluster) {
    // The programs that use the client library get the same servers and faults as the `replica` program.
    plan.program = options.program == ProgramKind::registers ? options.program : ProgramKind::replica;
    draw_cluster(prng, plan);
    draw_membership_scenario(plan, /*may_upgrade=*/options.program == ProgramKind::replica);
    draw_quorum_scenario(plan, options.may_have_groups);
    plan.knobs.has_wide_counters = options.program == ProgramKind::history && plan.seed % 3 == 0;
    // In an upgrade, the changes of access rules are the requests that have to wait for the feature level.
    plan.knobs.has_grants =
        options.program == ProgramKind::replica && !plan.knobs.has_groups && !plan.knobs.has_keeper_extensions &&
        (plan.knobs.scenario == Scenario::upgrade || (plan.knobs.scenario == Scenario::none && plan.seed % 5 == 2));
    plan.program = options.program;
  }
  draw_lock_hold(plan);
  std::ranges::sort(plan.faults, {},
                    [](const Fault& fault) { return std::tuple(fault.at_us, fault.kind, fault.server, fault.amount); });
  if (options.until_us != 0) {  // Shorten the run only after drawing, so that the seed's faults stay the same.
    plan.safety_us = std::min(plan.safety_us, options.until_us);
  }
  return options.only_faults ? with_faults(plan, *options.only_faults) : plan;
}

Plan with_faults(const Plan& plan, const std::vector<std::size_t>& kept) {
  Plan smaller = plan;
  smaller.faults.clear();
  for (const std::size_t position : kept) {
    if (position < plan.faults.size()) {
      smaller.faults.push_back(plan.faults[position]);
    }
  }
  return smaller;
}

}  // namespace quorate::sim
