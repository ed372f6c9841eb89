#include "simulation/sim/incidents/recovery_program.hpp"

#include <array>

#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/paxos/restore.hpp"
#include "simulation/sim/incidents/fork_story.hpp"
#include "simulation/sim/incidents/incident_maker.hpp"
#include "simulation/sim/incidents/obedient_operator.hpp"
#include "simulation/sim/incidents/rehearsal.hpp"
#include "simulation/sim/plan/quorum_scenarios.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::sim {

namespace {

using incidents::Fate;
using incidents::Incident;
using incidents::Machine;
using incidents::Story;

constexpr auto fate_names = std::to_array<std::string_view>(
    {"intact", "behind", "stopped", "gone", "unmounted", "mounted over", "damaged in the middle", "damaged at the end",
     "old copy", "copy of a neighbor", "restored", "restore interrupted"});

Incident incident_of(std::uint64_t seed) {
  constexpr std::uint64_t fates = fate_names.size();
  constexpr std::uint64_t triples = fates * fates * fates;
  constexpr std::uint64_t stride = 1103;  // It is coprime to `triples`, so that any range of seeds is a fair sample.
  Prng prng = fork(seed, 0);
  Incident incident{.is_guarded = seed % 2 == 1, .has_log_directory = prng.chance(1, 2), .has_trials = seed % 5 == 3};
  std::uint64_t code = (seed - 1) / 2;
  std::size_t observers = 0;
  if (code < 2 * fates) {
    incident.voters = 1;
    incident.is_standalone = code < fates;
  } else if (code < 2 * fates + triples) {
    incident.voters = 3;
    code = code * stride % triples;
  } else if (seed % 21 == 0) {  // All voters go back in time beside an intact observer.
    incident.voters = prng.chance(1, 4) ? 1 : 3;
    incident.fates.assign(incident.voters, Fate::old_copy);
    incident.fates.push_back(Fate::intact);
    incident.silences_observer = seed % 2 == 0;
  } else if (seed % 28 == 10) {  // One voter's disk hangs, and then the other voters are lost.
    incident.voters = 3;
    incident.hung = NodeId{1 + prng.below(3)};
    incident.fates.assign(3, Fate::gone);
    incident.fates[raw(incident.hung) - 1] = Fate::intact;
    incident.fates.resize(prng.chance(1, 4) ? 3 : 4, Fate::intact);
  } else if (seed % 42 == 1) {
    incident.story = Story::rehearsal;
    incident.has_trials = false;
    incident.is_guarded = prng.chance(1, 2);
    incident.voters = prng.chance(1, 4) ? 5 : 3;
    code = 0;
  } else if (seed % 7 >= 4) {
    incident.story = seed % 7 == 6 ? Story::harmless : Story::fork;
    incident.has_trials = false;
    incident.voters = prng.chance(1, 4) ? 5 : 3;
    observers = prng.below(2);
    code = 0;
  } else if (seed % 14 == 3) {
    incident.story = Story::rollback;
    incident.has_trials = false;
    incident.is_guarded = prng.chance(1, 2);
    incident.voters = prng.chance(1, 4) ? 1 : 3;
    code = 0;
  } else {
    observers = prng.below(2);
    incident.voters = observers == 0 ? 5 : 3;
    code = prng.next_u64();
    if (prng.chance(1, 2)) {
      incident.voters = 3 + prng.below(4 - observers);
      while (incident.groups.empty()) {
        incident.groups = draw_groups(incident.quorums().voters, prng);
      }
    }
  }
  for (; incident.fates.size() < incident.voters + observers; code /= fates) {
    incident.fates.push_back(static_cast<Fate>(code % fates));
  }
  return incident;
}

std::string describe_incident(const Incident& incident) {
  if (incident.story == Story::rehearsal) {
    return "a rehearsal beside production";
  }
  if (incident.story != Story::fates) {
    return incident.story == Story::fork       ? "a fork"
           : incident.story == Story::rollback ? "a rollback"
                                               : "a harmless lag";
  }
  const std::string text =
      list_of(incident.fates, [&](const Fate fate) { return fate_names.at(std::to_underlying(fate)); });
  return text + (incident.fates.size() > incident.voters ? " (observer)" : "") +
         (incident.hung == NodeId{} ? "" : "; the intact voter's disk hangs") +
         (incident.is_guarded ? "; db.autocreate=false" : "") +
         (incident.groups.empty() ? "" : "; " + formats::describe_groups(incident.groups));
}

// once the reverted voters have heard the observer, they wait even while it is down.
void silence_observer(incidents::Site& site) {
  Machine& observer = site.machines.back();
  const auto has_heard = [&observer](const Machine& machine) {
    if (&machine == &observer || machine.member() == nullptr) {
      return &machine == &observer;
    }
    const node::Node& node = machine.member()->replica().node();
    return node.gate().roll_call().highest.position > node.core().log().last();
  };
  if (!site.run(5000, [&] { return std::ranges::all_of(site.machines, has_heard); })) {
    return;
  }
  site.tell("the observer is down for a while");
  observer.stop();
  const bool serves = site.run(15'000, [&site] { return site.find_serving() != nullptr; });
  if (site.judges.checks("R-142") && serves) {
    site.judges.violate("R-142", "the voters overrule an observer that they have heard (R-148)");
  }
  observer.start();
}

// All gone members of a cluster that has been replaced boot again. They may be a quorum, but must not serve.
void return_old_cluster(incidents::Site& site) {
  const Machine* const serving = site.find_serving();
  for (Machine& machine : site.machines) {
    if (serving != nullptr && machine.is_gone &&
        paxos::replaces(serving->member()->cluster(), machine.reports()[raw(machine.id()) - 1].end.cluster)) {
      machine.is_gone = false;
      machine.start();
    }
  }
}

// Returns whether a member that was declared gone has returned.
bool meet_fates(incidents::Site& site, const Incident& incident, incidents::Oracle& oracle,
                incidents::ObedientOperator& person) {
  if (!incidents::IncidentMaker(site, incident, oracle).make()) {
    site.judges.violate("R-430", "the cluster does not work before the incident");
  }
  site.tell("the incident: " + describe_incident(incident));
  for (Machine& machine : site.machines) {
    if (incident.fates[raw(machine.id()) - 1] != Fate::stopped) {
      machine.start();
    }
  }
  if (incident.silences_observer) {
    silence_observer(site);
  }
  person.work();
  const auto gone = std::ranges::find_if(site.machines, &Machine::is_gone);
  const bool returns =
      gone != site.machines.end() && site.prng.chance(1, 2) && !site.judges.violation() && oracle.write(1);
  if (returns) {
    site.tell("a member that was declared gone returns");
    return_old_cluster(site);
    gone->is_gone = false;
    gone->start();
    person.work();
  }
  return returns;
}

}  // namespace

Report run_incident(const Plan& plan, const Trace::Sink& sink) {
  const Incident incident = incident_of(plan.seed);
  incidents::Site site(incident, plan.seed, sink);
  incidents::Oracle oracle(site, incident);
  incidents::ObedientOperator person(site, oracle);
  site.watch = [&oracle] { oracle.watch(); };
  incidents::ForkStory story(site, incident, oracle);
  const bool returns = incident.story == Story::fates && meet_fates(site, incident, oracle, person);
  if (incident.story == Story::rehearsal) {
    incidents::run_rehearsal(site, oracle, person);
  } else if (incident.story != Story::fates) {
    story.run(person);
  }
  if (!site.judges.violation()) {
    oracle.judge();
  }

  Report report;
  report.violation = site.judges.violation();
  if (report.violation) {
    report.violation->words = "after [" + describe_incident(incident) + "] " + report.violation->words;
  }
  report.checks = site.judges.counts();
  report.simulated_us = raw(site.scheduler.now());
  report.steps = site.scheduler.steps();
  report.answered = oracle.written();
  report.goals["rehearsals"] = incident.story == Story::rehearsal ? 1 : 0;
  report.goals["forks"] = incident.story == Story::fork ? 1 : 0;
  report.goals["lost rules that were repeated"] = story.repeated_rules();
  report.goals["members that returned late"] = returns ? 1 : 0;
  report.goals["trial starts"] = incident.has_trials && incident.voters > 1 ? 1 : 0;
  report.goals["access rules changed"] = oracle.restrictions().size();
  report.goals["locks that a new cluster kept"] = oracle.locks().inherited();
  report.goals["incidents that lost writes"] = oracle.lost() > 0 ? 1 : 0;
  for (const auto& [kind, count] : person.steps()) {
    if (count > 0) {
      report.goals["step " + kind] = count;
    }
  }
  return report;
}

}  // namespace quorate::sim
